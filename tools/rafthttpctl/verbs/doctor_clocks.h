#ifndef TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLOCKS_H_
#define TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLOCKS_H_

#include <vector>

#include "tools/rafthttpctl/verbs/doctor_advice.h"

namespace rafthttpctl {

// Adds advice on clocks that differ, between members or from ours.
void AdviseOnClocks(const std::vector<DoctorLook>& looks,
                    std::vector<Advice>& advice);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLOCKS_H_
