// Keeps the state of the cluster up to date from events, and schedules redraws.
import { get } from './api.js';
import { insist, listen } from './events.js';
import { directoryOf } from './format.js';

const DRAW_EVERY_MILLIS = 250;
const READ_EVERY_MILLIS = 1_000;
const SILENCE_MILLIS = 20_000;
const CHECK_EVERY_MILLIS = 3_000;
const ANSWER_MILLIS = 5_000;
const TOGETHER_MILLIS = 2_000;
const LINES_MAX = 50;
const RECALLED_MAX = 1_000;
/** A deletion is counted up to this number of entries, which is the most that the node sends at once. */
export const COUNTED_MAX = 10_000;
export const LINES_SHOWN = 12;
const NEW_MILLIS = 10_000;
export const SECONDS = 60;

export const state = {
    cluster: null,
    /** The connection state: `asking`, `here`, `lost` or `signed out`. */
    contact: 'asking',
    heard: Date.now(),
    /** The user, as `{name, role, readOnly}`. */
    me: null,
    /** The recent changes, newest first. */
    lines: [],
    /** The number of entries that each node wrote, by Unix second. */
    placed: new Map(),
    /** The number of committed changes, by Unix second. */
    lastMinute: {},
};

let skewMillis = 0;
export const now = () => Date.now() + skewMillis;

export const hasMajority = () => state.contact === 'here' && state.cluster?.verdict.kind !== 'minority';

const ROLES = ['read', 'guest', 'write', 'admin'];

/** Returns whether the user has at least this role. */
export const has = role => ROLES.indexOf(state.me?.role) >= ROLES.indexOf(role);

/** Returns whether the user has this role and the node can change files. */
export const mayChange = (role = 'write') => has(role) && !state.me.readOnly;

// ---- drawing --------------------------------------------------------------------------------------------------------

let paint = () => {};
let waiting = 0;
let painted = -DRAW_EVERY_MILLIS;

export const drawWith = how => {
    paint = how;
};

/** Redraws immediately, after an action of the user. */
export function draw() {
    clearTimeout(waiting);
    waiting = 0;
    painted = performance.now();
    paint();
}

/** Redraws after an event, at most four times per second and only if the page is visible. */
export function drawSoon() {
    if (!waiting && !document.hidden)
        waiting = setTimeout(draw, Math.max(0, painted + DRAW_EVERY_MILLIS - performance.now()));
}

// ---- events ---------------------------------------------------------------------------------------------------------

let listener = () => {};
/** Sets the listener for file changes. */
export const onChanges = callback => {
    listener = callback;
};

/** Shows the user's own change without waiting for the event. */
export const changedHere = path => listener([{ path }]);

/** Throttles a callback to once per second. */
export function calmly(callback) {
    let timer = 0;
    let last = -READ_EVERY_MILLIS;
    return () => {
        timer ||= setTimeout(
            () => {
                timer = 0;
                last = performance.now();
                callback();
            },
            Math.max(0, last + READ_EVERY_MILLIS - performance.now()),
        );
    };
}

function heard() {
    state.heard = Date.now();
    state.contact = 'here';
    drawSoon();
}

function learn(cluster) {
    state.cluster = cluster;
    skewMillis = cluster.now - Date.now();
    heard();
}

let lastIndex = 0;
let nextKey = 0;

function commits({ index, changes }) {
    if (index <= lastIndex) return;
    lastIndex = index;
    changes.forEach(change => add(change, index));
    state.lines.length = Math.min(state.lines.length, LINES_MAX);
    listener(changes);
    heard();
}

/** Returns the directory by which changes are grouped. A deleted tree is one group. */
const areaOf = ({ what, path }) => (what === 'deleted' ? path.slice(0, path.indexOf('/') + 1) : directoryOf(path));

/** Adds a change. Similar recent changes in one directory share a line. */
function add(change, index) {
    const line =
        change.what === 'moved' || change.what === 'conflict'
            ? null
            : state.lines
                  .slice(0, 5)
                  .find(
                      line =>
                          line.node === change.node &&
                          line.what === change.what &&
                          areaOf(line) === areaOf(change) &&
                          change.at - line.at < TOGETHER_MILLIS,
                  );
    if (!line) {
        state.lines.unshift({
            ...change,
            index,
            key: nextKey++,
            isNew: now() - change.at < NEW_MILLIS,
            seen: Date.now(),
        });
        return;
    }
    let directory = directoryOf(change.path);
    while (!line.path.startsWith(directory)) directory = directoryOf(directory.slice(0, -1));
    const isSameFile = line.path === change.path && !change.path.endsWith('/');
    Object.assign(
        line,
        { at: change.at, index },
        isSameFile
            ? { bytes: change.bytes }
            : { path: directory, count: line.count + change.count, bytes: line.bytes + change.bytes },
    );
}

const SHOWN = ['created', 'edited', 'moved', 'deleted', 'conflict'];

/** Loads the changes from before the page was opened. */
async function recall(last = LINES_MAX) {
    const { index, changes } = await get(`v1/changes?agreed=true&last=${last}`);
    state.lines = [];
    const shown = changes.filter(change => change.type !== 'directory' && SHOWN.includes(change.what));
    for (const { index, time, node, what, path, from, size } of shown)
        add({ at: Date.parse(time), node, what, path, from, count: 1, bytes: size ?? 0 }, index);
    // The oldest line may be incomplete.
    const oldest = state.lines.at(-1);
    lastIndex = index;
    if (changes.length < last) return;
    if (oldest) oldest.isCut = true;
    if (last === LINES_MAX && oldest?.count !== 1) await recall(RECALLED_MAX);
    else if (last === RECALLED_MAX && oldest?.what === 'deleted' && state.lines.length <= LINES_SHOWN) await recall(COUNTED_MAX);
}

function pulse({ second, placed, lastMinute }) {
    state.lastMinute = lastMinute ?? {};
    state.placed.set(second, { ...state.placed.get(second), ...placed });
    for (const old of state.placed.keys()) if (old < second - SECONDS - 5) state.placed.delete(old);
    heard();
}

/** Requests the state of the cluster. */
export async function check() {
    try {
        const options = { signal: AbortSignal.timeout(ANSWER_MILLIS) };
        const [cluster, me] = await Promise.all([get('v1/cluster', options), get('v1/me', options)]);
        state.me = me;
        learn(cluster);
    } catch (refused) {
        state.contact = refused.status === 401 ? 'signed out' : 'lost';
        drawSoon();
    }
}

const EVENTS = { cluster: learn, commits, pulse, lost: check };

export function start() {
    check();
    recall()
        .catch(() => {})
        .finally(() => listen(({ name, data }) => EVENTS[name](data)));
    setInterval(() => {
        insist();
        if (state.contact !== 'here' || !state.me || Date.now() - state.heard > SILENCE_MILLIS) check();
    }, CHECK_EVERY_MILLIS);
    document.addEventListener('visibilitychange', drawSoon);
}
