// Receives the node's events. Only one tab connects, because all tabs share a limit of six connections.

const NAMES = ['cluster', 'commits', 'pulse'];
const LOCK = 'events';
const AGAIN_MILLIS = 3_000;
/** The node sends an event at least every 15 s. */
const SILENCE_MILLIS = 20_000;
const RECENT_MAX = 128;

const tabs = new BroadcastChannel('events');
/** The recent events, which are replayed to new tabs. */
const recent = [];
let take = () => {};
let heard = Date.now();
/** The connection, or null if another tab has it. */
let source = null;
let isWaiting = false;

function hear(message) {
    heard = Date.now();
    if (message.name === 'commits' || message.name === 'pulse') recent.push(message);
    if (recent.length > RECENT_MAX) recent.shift();
    take(message);
}

function tell(name, data) {
    hear({ name, data });
    tabs.postMessage({ name, data });
}

function connect() {
    source?.close();
    const mine = new EventSource('v1/events');
    source = mine;
    NAMES.forEach(name => mine.addEventListener(name, event => tell(name, JSON.parse(event.data))));
    mine.onerror = () => {
        tell('lost');
        if (mine.readyState === EventSource.CLOSED) setTimeout(() => source === mine && connect(), AGAIN_MILLIS);
    };
}

/** Holds the lock until this tab is closed or another tab takes over. */
const lead = () => {
    connect();
    return new Promise(() => {});
};

function follow() {
    source?.close();
    source = null;
    if (isWaiting) return;
    isWaiting = true;
    navigator.locks
        .request(LOCK, () => {
            isWaiting = false;
            return lead();
        })
        .catch(follow);
}

/** Takes over the connection if no events arrive, because phones suspend hidden tabs. */
export function insist() {
    if (document.hidden || Date.now() - heard < SILENCE_MILLIS) return;
    heard = Date.now();
    if (source) connect();
    else navigator.locks.request(LOCK, { steal: true }, lead).catch(follow);
}

/** @param callback gets `{name, data}` for each event; the name is `lost` if the connection breaks */
export function listen(callback) {
    take = callback;
    tabs.onmessage = ({ data }) => {
        if (data.name !== 'hello') hear(data);
        else if (source) recent.forEach(message => tabs.postMessage(message));
    };
    tabs.postMessage({ name: 'hello' });
    follow();
}
