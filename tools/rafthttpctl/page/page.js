// Draws the traffic of a raft cluster. The data comes with the page (`report`), or
// from the server that sent the page (`web`).
'use strict';

const COLORS = ['#3b82f6', '#f59e0b', '#10b981', '#ef4444', '#8b5cf6', '#06b6d4', '#ec4899', '#84cc16', '#f97316', '#64748b'];
// Each chart shows the series whose name begins with `prefix`.
const CHARTS = [
  {title: 'Messages by type', prefix: 'type/', unit: 'per second', isRate: true, isStacked: true},
  {title: 'Entries', prefix: 'entries', unit: 'per second', isRate: true},
  {title: 'Bytes', prefix: 'bytes', unit: 'per second', isRate: true},
  {title: 'Entries that a member lacks', prefix: 'lag/', unit: 'entries'},
  {title: 'Longest time between heartbeats', prefix: 'gap/', unit: 'ms'},
  {title: 'Longest round trip', prefix: 'roundTrip/', unit: 'ms'},
  {title: 'Dropped messages', prefix: 'dropped/', unit: 'messages'},
];

const element = (id) => document.getElementById(id);
const style = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

function make(tag, text, attributes = {}) {
  const node = document.createElement(tag);
  if (text !== undefined) node.textContent = text;
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  return node;
}

let summary;
let database;  // what a member's database contains, if the page shows one
let timeline;
let range;  // the selected seconds after timeline.start, or null for all
const charts = [];

// The records of a write-ahead log have no times, so there are only totals.
const hasTime = () => Boolean(timeline && timeline.start);
const isoTime = (seconds) => new Date((timeline.start + seconds) * 1000).toISOString();
const hasOneDay = () => isoTime(0).slice(0, 10) === isoTime(end()).slice(0, 10);
// The time of day, with the date if there are several days.
const clockOf = (time) => hasOneDay() ? time.slice(11, 19) : time.slice(0, 19).replace('T', ' ');
const clock = (seconds) => clockOf(isoTime(seconds));
const secondsOf = (time) => Date.parse(time) / 1000 - timeline.start;
const end = () => Math.max(1, pointCount() * timeline.width);
const pointCount = () => Math.max(0, ...Object.values(timeline.series).map((values) => values.length));
const shownRange = () => range || [0, end()];

function nameOf(id) {
  const member = (summary.members || []).find((other) => other.id === id);
  if (member && member.isTail) return 'this tail';
  return member && member.name ? member.name : id;
}
// Replaces the IDs in a sentence by names.
const withNames = (text) => text.split(' ').map(nameOf).join(' ');

function number(value) {
  if (value === undefined || value === null) return '';
  return Number(value).toLocaleString('en', {maximumFractionDigits: value < 10 ? 1 : 0});
}
function bytes(value) {
  for (const unit of ['B', 'KiB', 'MiB']) {
    if (value < 1024) return `${number(value)} ${unit}`;
    value /= 1024;
  }
  return `${number(value)} GiB`;
}

const namesOf = (writers) => (writers || []).map((writer) => writer.name).join(', ');
const share = (part, all) => `${number(Math.round(100 * part / all))} %`;

// Charts.

function seriesOf(chart) {
  return Object.keys(timeline.series).filter((name) => name === chart.prefix || (chart.prefix.endsWith('/') && name.startsWith(chart.prefix)));
}
const labelOf = (name) => name.includes('/') ? nameOf(name.slice(name.indexOf('/') + 1)) : name;

function pointsOf(chart, name) {
  const values = timeline.series[name];
  const share = chart.isRate ? timeline.width : 1;
  const points = [];
  // The last point is not complete, so its rate would be too low.
  const count = chart.isRate && pointCount() > 2 ? pointCount() - 1 : pointCount();
  for (let i = 0; i < count; ++i) {
    const value = values[i];
    // Nothing happened: a rate is 0, but a duration is unknown.
    if (value === null || value === undefined) {
      if (chart.isRate) points.push({x: i * timeline.width, y: 0});
    } else {
      points.push({x: i * timeline.width, y: value / share});
    }
  }
  return points;
}

// Draws the elections and the selection.
const marks = {
  id: 'marks',
  afterDatasetsDraw(view) {
    const {ctx, chartArea: area, scales: {x}} = view;
    ctx.save();
    ctx.strokeStyle = style('--alarm');
    ctx.setLineDash([4, 3]);
    for (const election of summary.elections || []) {
      const at = x.getPixelForValue(secondsOf(election.time));
      if (at < area.left || at > area.right) continue;
      ctx.beginPath();
      ctx.moveTo(at, area.top);
      ctx.lineTo(at, area.bottom);
      ctx.stroke();
    }
    if (view.selection) {
      const [from, to] = view.selection.map((value) => x.getPixelForValue(value));
      ctx.fillStyle = 'rgba(59, 130, 246, .2)';
      ctx.fillRect(from, area.top, to - from, area.bottom - area.top);
    }
    ctx.restore();
  },
};

function select(from, to) {
  const width = Math.max(2 * timeline.width, to - from);
  range = width >= end() ? null : [Math.max(0, from), Math.min(end(), from + width)];
  for (const {view} of charts) {
    [view.options.scales.x.min, view.options.scales.x.max] = shownRange();
    view.update('none');
  }
}

function listen(canvas, view) {
  const valueAt = (event) => view.scales.x.getValueForPixel(event.offsetX);
  canvas.addEventListener('pointerdown', (event) => {
    view.selection = [valueAt(event), valueAt(event)];
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener('pointermove', (event) => {
    if (!view.selection) return;
    view.selection[1] = valueAt(event);
    view.draw();
  });
  canvas.addEventListener('pointercancel', () => { view.selection = null; });
  canvas.addEventListener('pointerup', () => {
    if (!view.selection) return;
    const [from, to] = view.selection.sort((a, b) => a - b);
    view.selection = null;
    if (view.scales.x.getPixelForValue(to) - view.scales.x.getPixelForValue(from) > 5) {
      select(from, to);
    } else {
      view.draw();
      showSecond(Math.floor(from));
    }
  });
  canvas.addEventListener('keydown', (event) => {
    const [from, to] = shownRange();
    const width = to - from;
    const moves = {
      '+': [from + width / 4, to - width / 4],
      '-': [from - width / 2, to + width / 2],
      'ArrowLeft': [from - width / 4, to - width / 4],
      'ArrowRight': [from + width / 4, to + width / 4],
    };
    const move = moves[event.key];
    if (!move) return;
    event.preventDefault();
    select(...move);
  });
}

// The numbers of a chart. The first row is the heading.
function rowsOf(chart) {
  const names = seriesOf(chart);
  const rows = [['time', ...names.map(labelOf)]];
  for (let i = 0; i < pointCount(); ++i) {
    const time = isoTime(i * timeline.width);
    rows.push([time, ...names.map((name) => timeline.series[name][i] ?? '')]);
  }
  return rows;
}

// A spreadsheet would compute a name that begins like a formula, and change one
// that looks like a number or a date, as some IDs do: "2e7", "mar-1". An
// apostrophe keeps it a text. Some spreadsheets also begin a cell after a
// semicolon.
const months = /^[\d\W]*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[\d\W]*$/i;
function plainText(name) {
  const text = name.replace(/(^|[;\t\r\n])(?=\s*[=+\-@＝＋－＠])/g, "$1'");
  const isChanged = /^[\s\d.,:/%-]+(e[+-]?\d+)?$|^(true|false)$/i.test(text) || (/\d/.test(text) && months.test(text));
  return isChanged ? `'${text}` : text;
}

function csvOf(chart) {
  const cell = (value) => /["',;\s]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  const [[time, ...names], ...rows] = rowsOf(chart);
  return [[time, ...names.map(plainText)], ...rows].map((row) => row.map(cell).join(',') + '\n').join('');
}

function save(name, text) {
  // Without this mark, Excel reads other letters than ASCII wrongly.
  const mark = /[^\x00-\x7f]/.test(text) ? '\ufeff' : '';
  const link = make('a', '', {href: URL.createObjectURL(new Blob([mark, text], {type: 'text/csv'})), download: name});
  link.click();
  URL.revokeObjectURL(link.href);
}

function addChart(chart) {
  const figure = make('figure');
  const bar = make('div', undefined, {class: 'bar'});
  const button = make('button', 'CSV', {type: 'button', 'aria-label': `Save "${chart.title}" as CSV`});
  button.addEventListener('click', () => save(`${chart.title}.csv`, csvOf(chart)));
  bar.append(make('h3', `${chart.title} (${chart.unit})`), button);
  const box = make('div', undefined, {class: 'canvas'});
  const canvas = make('canvas', undefined, {tabindex: 0, role: 'img', 'aria-label': `${chart.title}. The table below has the same numbers.`});
  box.append(canvas);
  const details = make('details');
  details.append(make('summary', 'Table'));
  // A table of thousands of lines is made only if somebody opens it.
  details.addEventListener('toggle', () => {
    details.querySelector('.scroll')?.remove();
    if (!details.open) return;
    const [heading, ...rows] = rowsOf(chart);
    details.append(tableOf(heading, rows));
  });
  figure.append(bar, box, details);
  element('charts').append(figure);
  const grid = {color: style('--line')};
  const ticks = {color: style('--soft')};
  const view = new Chart(canvas, {
    type: 'line',
    data: {datasets: []},
    plugins: [marks],
    options: {
      animation: false,
      maintainAspectRatio: false,
      parsing: false,
      interaction: {mode: 'nearest', axis: 'x', intersect: false},
      elements: {point: {radius: 0}, line: {borderWidth: 1.5}},
      scales: {
        x: {type: 'linear', grid, ticks: {...ticks, maxRotation: 0, includeBounds: false, callback: clock}},
        y: {beginAtZero: true, stacked: Boolean(chart.isStacked), grid, ticks},
      },
      plugins: {
        legend: {labels: {color: style('--text'), boxWidth: 12}},
        tooltip: {callbacks: {title: (items) => items.length ? clock(items[0].parsed.x) : ''}},
      },
    },
  });
  listen(canvas, view);
  return {chart, figure, view};
}

function drawCharts() {
  if (charts.length === 0) charts.push(...CHARTS.map(addChart));
  for (const {chart, figure, view} of charts) {
    const names = seriesOf(chart);
    figure.hidden = names.length === 0;
    view.data.datasets = names.map((name, i) => ({
      label: labelOf(name),
      data: pointsOf(chart, name),
      borderColor: COLORS[i % COLORS.length],
      backgroundColor: COLORS[i % COLORS.length] + '55',
      fill: chart.isStacked && (i === 0 ? 'origin' : '-1'),
    }));
    [view.options.scales.x.min, view.options.scales.x.max] = shownRange();
    view.update('none');
  }
}

// The messages of one second: members are vertical lines, messages are arrows.

function showSecond(second) {
  const slider = element('second');
  slider.max = Math.max(0, Math.ceil(end()) - 1);
  slider.value = second;
  element('second-text').textContent = clock(second);
  const messages = timeline.messages.filter((message) => message[0] >= second && message[0] < second + 1);
  const ids = [...new Set(messages.flatMap((message) => [message[1], message[2]]))]
      .sort((a, b) => nameOf(timeline.names[a]).localeCompare(nameOf(timeline.names[b])));
  const box = element('sequence');
  box.replaceChildren();
  if (messages.length === 0) {
    box.append(make('p', 'No message in this second.', {class: 'hint'}));
    return;
  }
  const nameWidth = 8 * Math.max(...ids.map((id) => nameOf(timeline.names[id]).length));
  const width = Math.max(360, ids.length * Math.max(190, nameWidth + 16));
  const rowHeight = 17;
  const height = messages.length * rowHeight + 40;
  const xOf = (id) => (ids.indexOf(id) + .5) * width / ids.length;
  const svg = (tag, attributes, text) => {
    const node = document.createElementNS('http://www.w3.org/2000/svg', tag);
    for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
    if (text !== undefined) node.textContent = text;
    return node;
  };
  const picture = svg('svg', {viewBox: `0 0 ${width} ${height}`, width, role: 'img', 'aria-label': `${messages.length} messages between ${ids.length} members`});
  for (const id of ids) {
    const x = xOf(id);
    picture.append(svg('text', {x, y: 14, 'text-anchor': 'middle', 'font-weight': 600}, nameOf(timeline.names[id])));
    picture.append(svg('line', {x1: x, x2: x, y1: 20, y2: height, stroke: style('--line')}));
  }
  const rows = messages.map(([time, from, to, type, index, entries, isLost], i) => {
    const y = 34 + i * rowHeight;
    const [x1, x2] = [xOf(from), xOf(to)];
    const side = x2 > x1 ? -6 : 6;
    const color = isLost ? style('--alarm') : COLORS[type % COLORS.length];
    const text = timeline.names[type] + (index ? ` ${index}` : '') + (entries ? ` +${entries}` : '');
    picture.append(svg('line', {x1, x2, y1: y, y2: y + 4, stroke: color, 'stroke-dasharray': isLost ? '4 3' : 'none'}));
    picture.append(svg('path', {d: `M${x2} ${y + 4} l${side} -3 v6 z`, fill: color}));
    picture.append(svg('text', {x: (x1 + x2) / 2, y: y - 1, 'text-anchor': 'middle'}, text));
    return [`${Math.round((time - second) * 1000)} ms`, nameOf(timeline.names[from]), nameOf(timeline.names[to]), text, isLost ? 'lost' : ''];
  });
  const scroll = make('div', undefined, {class: 'scroll'});
  scroll.append(picture);
  const details = make('details');
  details.append(make('summary', 'Table'), tableOf(['after', 'from', 'to', 'message', ''], rows));
  box.append(scroll, details);
}

// Tables and answers.

function tableOf(heading, rows) {
  const table = make('table');
  const head = make('tr');
  for (const text of heading) head.append(make('th', text, {scope: 'col'}));
  table.append(head);
  for (const row of rows) {
    const line = make('tr');
    for (const cell of row) {
      const isNumber = /^[\d.,≤]+( [\w%]*)?$/.test(String(cell));
      line.append(make('td', cell, isNumber ? {class: 'number'} : {}));
    }
    table.append(line);
  }
  const box = make('div', undefined, {class: 'scroll'});
  box.append(table);
  return box;
}

// An election is more interesting than the first second.
function showFirstSecond() {
  const election = (summary.elections || []).at(-1);
  showSecond(election ? Math.max(0, Math.floor(secondsOf(election.time))) : 0);
}

const timeOf = (item) => item.time ? clockOf(item.time) : '';

function drawTables() {
  const allBytes = (summary.keys || []).reduce((sum, key) => sum + key.bytes, 0);
  const sections = [
    ['Members', ['member', 'role', 'term', 'index', 'lacks', 'round trip', 'heartbeats every', 'database'],
      summary.members, (member) => [
        nameOf(member.id), member.role, member.term, member.index ?? '', number(member.lagEntries),
        member.roundTripSeconds ? `${number(member.roundTripSeconds * 1000)} ms` : '',
        member.heartbeatSeconds ? `${number(member.heartbeatSeconds * 1000)} ms` : '',
        member.etcd?.databaseBytes ? bytes(member.etcd.databaseBytes) : '']],
    ['Who writes', ['prefix', 'Kubernetes', 'bytes', 'share', 'entries', 'written by', 'owner', ...(hasTime() ? [data ? 'per second, at the end' : 'per second, now'] : [])],
      summary.keys, (key) => [
        key.prefix, key.meaning ?? '', bytes(key.bytes), share(key.bytes, allBytes), (key.error ? '≤' : '') + number(key.entries),
        namesOf(key.writers), key.owner ?? '', ...(hasTime() ? [number(key.entriesPerSecond)] : [])]],
    ['What the database contains', ['prefix', 'Kubernetes', 'bytes', 'share', 'keys', 'of this old', 'written by'],
      database?.contents, (row) => [
        row.prefix, row.meaning ?? '', bytes(row.bytes + row.oldBytes), share(row.bytes + row.oldBytes, database.bytes + database.oldBytes),
        number(row.keys), bytes(row.oldBytes), namesOf(row.writers)]],
    ['Elections', ['time', 'term', 'winner', 'why'],
      summary.elections, (election) => [timeOf(election), election.term, nameOf(election.winner) || 'nobody', withNames(election.reason)]],
    ['Slow members', ['since', 'until', 'member', 'what'],
      summary.stalls, (stall) => [clockOf(stall.since), clockOf(stall.until), nameOf(stall.member), stallText(stall)]],
    ['Largest entries', ['time', 'key', 'size', 'index'],
      summary.largest, (entry) => [timeOf(entry), entry.key, bytes(entry.bytes), entry.index]],
    ['Broken streams', ['time', 'member', 'stream', 'reason', ''],
      summary.streamBreaks, (stream) => [timeOf(stream), nameOf(stream.member), stream.stream, stream.reason, stream.error]],
    ['Snapshots', ['time', 'from', 'to', 'message'],
      summary.snapshots, (snapshot) => [timeOf(snapshot), nameOf(snapshot.from), nameOf(snapshot.to), bytes(snapshot.bytes)]],
  ];
  const box = element('tables');
  box.replaceChildren();
  for (const [title, heading, items, cells] of sections) {
    if (!items || items.length === 0) continue;
    box.append(make('h2', title), tableOf(heading, items.map(cells)));
  }
}

// What a slow member did. `until` is missing if it is still slow.
function stallText(stall) {
  if (stall.syncSeconds) {
    return `${stall.until ? 'had' : 'has'} a slow disk: 99 % of syncs took up to ${number(stall.syncSeconds * 1000)} ms, etcd needs less than 10 ms`;
  }
  if (stall.answerSeconds) {
    const milliseconds = (seconds) => `${number(Math.round(seconds * 1000))} ms`;
    return `${stall.until ? 'answered' : 'answers'} after ${milliseconds(stall.answerSeconds)}, others after ${milliseconds(stall.othersSeconds)}`;
  }
  if (stall.isSilent) return stall.until ? 'did not answer' : 'does not answer';
  return `${stall.until ? 'lacked' : 'lacks'} ${number(stall.lagEntries)} entries`;
}

function slowMembers() {
  const members = (summary.members || []).filter((member) => !member.isTail);
  const slow = members.filter((member) => member.stall)
      .sort((a, b) => b.stall.isSilent - a.stall.isSilent || b.stall.lagEntries - a.stall.lagEntries);
  if (slow.length > 0) return slow.map((member) => `${nameOf(member.id)} ${stallText(member.stall)}, since ${clockOf(member.stall.since)}`).join('; ');
  const last = (summary.stalls || []).at(-1);
  if (last) return `none now, but ${nameOf(last.member)} ${stallText(last)} from ${clockOf(last.since)} to ${clockOf(last.until)}`;
  return members.some((member) => member.silentSeconds !== undefined) ? 'none' : 'unknown: these records do not show it';
}

function databaseAnswers() {
  const top = (database.contents || [])[0];
  const answers = [
    ['What fills the database?', top ? `${top.meaning || top.prefix}: ${bytes(top.bytes + top.oldBytes)} of ${bytes(database.fileBytes)}` : 'nothing'],
    ['What would be freed?', `by a compaction: ${bytes(database.oldBytes)}; by defrag: ${database.freeBytes === undefined ? 'unknown' : bytes(database.freeBytes)}`],
  ];
  if (database.error) answers.unshift(['Is it damaged?', `${database.error}; this page shows what could be read`, true]);
  return answers;
}

function drawAnswers() {
  const isSlow = (summary.members || []).some((member) => member.stall);
  const key = (summary.keys || [])[0];
  const elections = summary.elections || [];
  const last = elections[elections.length - 1];
  const answers = [
    ['Who leads?', summary.leader ? `${nameOf(summary.leader)}, in term ${summary.term}` : 'nobody was seen'],
    ['Which member is slow?', slowMembers(), isSlow],
    ['Who writes most?', key ? `${key.meaning || key.prefix}: ${number(key.entries)} ${Number(key.entries) === 1 ? 'entry' : 'entries'}, ${bytes(key.bytes)}${key.writers ? `, by ${key.writers[0].name}` : ''}` : 'nobody'],
    ['Was there an election?', last ? `${elections.length}, the last at ${timeOf(last)}: ${withNames(last.reason)}` : 'no', last],
  ];
  for (const alarm of summary.alarms || []) {
    const meaning = {
      nospace: `READ-ONLY: the database of ${nameOf(alarm.member)} is full`,
      corrupt: `the data of ${nameOf(alarm.member)} differs from the others`,
      stale_cache: `restart the API servers, whose cache is from before a restore: they expect revision ${alarm.expected}, but etcd has ${alarm.revision}`,
    }[alarm.type] || `${alarm.type} for ${nameOf(alarm.member)}`;
    answers.unshift(['Is it in trouble?', alarm.since ? `${meaning}, since ${clockOf(alarm.since)}` : meaning, true]);
  }
  const shown = hasTime() ? answers : answers.filter(([question]) => question === 'Is it in trouble?' || (question === 'Who writes most?' && summary.entries));
  if (database) shown.push(...databaseAnswers());
  element('answers').replaceChildren(...shown.map(([question, answer, isAlarm]) => {
    const box = make('div');
    box.append(make('dt', question), make('dd', answer, isAlarm ? {class: 'alarm'} : {}));
    return box;
  }));
  if (!hasTime()) {
    element('span').textContent = summary.entries ? `${number(summary.entries)} entries. These records have no time, so there are no rates.` : '';
    return;
  }
  const day = hasOneDay() ? `${isoTime(0).slice(0, 10)}, ` : '';
  element('span').textContent = `${day}${clock(0)} to ${clock(end())} UTC, ${number(summary.messages)} messages`;
}

function draw(data) {
  summary = data.summary;
  database = data.database;
  // An update has only the last points and messages.
  if (timeline && data.timeline.first > 0 && data.timeline.width === timeline.width) {
    const {first, series, names, messages} = data.timeline;
    for (const [name, values] of Object.entries(series)) {
      const old = (timeline.series[name] || []).slice(0, first);
      while (old.length < first) old.push(null);
      timeline.series[name] = old.concat(values);
    }
    timeline.names = names;
    timeline.messages = timeline.messages.filter((message) => message[0] < first * timeline.width).concat(messages);
  } else {
    timeline = data.timeline;
  }
  element('over-time').hidden = !hasTime();
  // A log has entries, but no messages.
  element('one-second').hidden = !hasTime() || !summary.messages;
  if (!hasTime() && !summary.entries && !database) {
    element('state').textContent = 'No message has arrived yet.';
    return;
  }
  drawAnswers();
  if (hasTime()) drawCharts();
  drawTables();
}

function followServer() {
  const state = element('state');
  const events = new EventSource('events');
  events.onmessage = (event) => {
    state.textContent = '';
    const isFirst = !hasTime();
    draw(JSON.parse(event.data));
    if (isFirst && hasTime()) showFirstSecond();
  };
  // The browser connects again by itself.
  events.onerror = () => { state.textContent = 'Not connected: these are the last data.'; };
}

// The charts have copies of the colours.
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
  for (const {figure, view} of charts.splice(0)) {
    view.destroy();
    figure.remove();
  }
  if (!hasTime()) return;
  drawCharts();
  showSecond(Number(element('second').value));
});
element('all').addEventListener('click', () => select(0, end()));
element('second').addEventListener('input', (event) => showSecond(Number(event.target.value)));
const data = JSON.parse(element('data').textContent);
if (data) {
  draw(data);
  if (data.note) element('state').textContent = data.note;
  if (hasTime()) showFirstSecond();
} else {
  followServer();
}
