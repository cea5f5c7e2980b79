// What the node tells as it happens. One tab listens for all: a browser has six connections to a node, whatever the
// number of its tabs.

const NAMES = ['cluster', 'commits', 'pulse'];
const LOCK = 'events';
const AGAIN_MILLIS = 3_000;
/** The node tells something every 15 s at least. */
const SILENCE_MILLIS = 20_000;
const RECENT_MAX = 128;

const tabs = new BroadcastChannel('events');
/** For tabs that are opened later. */
const recent = [];
let take = () => {};
let heard = Date.now();
/** The connection, in the tab that listens. */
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

/** Until the tab is closed, or another one takes over. */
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

/** Takes over from a tab that tells nothing: phones suspend those that are not seen. */
export function insist() {
    if (document.hidden || Date.now() - heard < SILENCE_MILLIS) return;
    heard = Date.now();
    if (source) connect();
    else navigator.locks.request(LOCK, { steal: true }, lead).catch(follow);
}

/** @param callback gets `{name, data}` of each event, and the name `lost` when the connection breaks */
export function listen(callback) {
    take = callback;
    tabs.onmessage = ({ data }) => {
        if (data.name !== 'hello') hear(data);
        else if (source) recent.forEach(message => tabs.postMessage(message));
    };
    tabs.postMessage({ name: 'hello' });
    follow();
}
