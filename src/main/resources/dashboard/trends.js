// Draws the last 24 hours of the node that serves the page.
import { html, nothing } from './lit-html.js';
import { get } from './api.js';
import { count, moment, size } from './format.js';
import { loadStyle } from './parts.js';
import { drawSoon, state } from './state.js';

const MINUTE_MILLIS = 60_000;
const READ_EVERY_MILLIS = 10_000;
/** A node that has just started is shown with this many minutes, so that its first bars are not too wide. */
const MINUTES_MIN = 60;
const BARS_MAX = 96;
const HEIGHT = 40;

await loadStyle('trends.css');

let day = null;
let readAt = -Infinity;

const sum = values => values.reduce((total, one) => total + one, 0);
const peak = values => Math.max(0, ...values);

/** For each figure: its title, how minutes are combined into one bar, and its summary. */
const FIGURES = {
    changes: ['Changes', sum, values => `${count(sum(values))} in total`],
    sentBytes: ['Sent to other nodes', sum, values => `${size(sum(values))} in total`],
    lag: ['Lag', peak, values => (peak(values) ? `at most ${count(peak(values))} commits` : 'none')],
    historyBytes: ['Old versions', peak, values => `${size(values.at(-1))} now`],
};

async function read() {
    readAt = performance.now();
    day = await get('v1/trends').catch(() => day);
    drawSoon();
}

function chart([field, [title, combine, summary]]) {
    const minutes = [...Array(Math.max(0, MINUTES_MIN - day[field].length)).fill(0), ...day[field]];
    const width = Math.ceil(minutes.length / BARS_MAX);
    const bars = Array.from({ length: Math.ceil(minutes.length / width) }, (_, i) => combine(minutes.slice(i * width, (i + 1) * width)));
    const highest = peak(bars);
    const path = bars.map((value, i) => (value ? `M${i + 0.5} ${HEIGHT}v-${Math.max(1, (HEIGHT * value) / highest).toFixed(1)}` : ''));
    return html`<figure>
        <figcaption>${title}<b>${summary(day[field])}</b></figcaption>
        <svg viewBox="0 0 ${bars.length} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true"><path d=${path.join('') || 'M0 0'}></path></svg>
    </figure>`;
}

export function view() {
    if (performance.now() - readAt > READ_EVERY_MILLIS) read();
    if (!day) return nothing;
    return html`<section class="trends" aria-labelledby="trends-title">
        <header>
            <h2 id="trends-title">Activity of ${state.cluster.node}</h2>
            <small>since ${moment(day.firstMinute * MINUTE_MILLIS)}</small>
        </header>
        <div>${Object.entries(FIGURES).map(chart)}</div>
    </section>`;
}
