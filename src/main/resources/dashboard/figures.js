// The side panel of the Overview screen, with the large transfers and the figures of the folder.
import { html, nothing } from './lit-html.js';
import { count, directoryOf, link, moment, size } from './format.js';
import { name } from './parts.js';
import { now, SECONDS, state } from './state.js';
import * as locks from './locks.js';

// ---- large transfers ------------------------------------------------------------------------------------------------

const pace = ({ bytesPerSecond, secondsLeft }) =>
    bytesPerSecond
        ? html`<p class="soft">${size(bytesPerSecond)} per second, ${timeLeft(secondsLeft)} left</p>`
        : nothing;

const timeLeft = seconds => (seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`);

const share = ({ node, bytes }, total) =>
    html`<label
        ><span>${node}</span><progress max=${total} value=${bytes}></progress
        ><span class="n">${Math.floor((100 * bytes) / total)} %</span></label
    >`;

const transfer = ({ path, bytes, from, to }) =>
    html`<li>
        <p>
            ${path ? html`<a href=${link('files', directoryOf(path))}>${name(path)}</a>` : html`<span>A file</span>`}<span
                class="n"
                >${size(bytes)}</span
            >
        </p>
        ${to.map(one => [share(one, bytes), pace(one)])}
        <p class="soft">from ${from}</p>
    </li>`;

const transfers = () =>
    html`<header><h2>Large transfers</h2></header>
        <ul class="transfers">
            ${state.cluster.transfers.map(transfer)}
        </ul>`;

// ---- figures --------------------------------------------------------------------------------------------------------

export function view() {
    const { cluster, lastMinute } = state;
    const seconds = Object.entries(lastMinute).flatMap(([second, changes]) => (second > now() / 1000 - SECONDS ? [changes] : []));
    const fullest = cluster.nodes.filter(node => node.freeBytes !== null).sort((a, b) => a.freeBytes - b.freeBytes)[0];
    const facts = [
        ['Files and directories', count(cluster.entries)],
        ['Size', size(cluster.bytes)],
        ['Old versions', size(Math.max(...cluster.nodes.map(node => node.historyBytes ?? 0))), 'at most, on each node'],
        cluster.history.completeSince && ['Complete rewind', moment(cluster.history.completeSince), 'possible back to'],
        fullest && ['Least free space', size(fullest.freeBytes), `on ${fullest.node}`],
        [
            'Changes in the last minute',
            count(seconds.reduce((sum, one) => sum + one, 0)),
            seconds.length ? `at most ${count(Math.max(...seconds))} in a second` : null,
        ],
    ];
    return html`<section class="side" aria-labelledby="folder-title">
        ${cluster.transfers?.length ? transfers() : nothing}
        <header><h2 id="folder-title">The folder</h2></header>
        <dl class="facts">
            ${facts.filter(Boolean).map(
                ([what, value, note]) =>
                    html`<div>
                        <dt>${what}${note ? html`<small>${note}</small>` : nothing}</dt>
                        <dd>${value}</dd>
                    </div>`,
            )}
        </dl>
        ${cluster.history.warnings.map(text => html`<p class="why-not">${text}</p>`)}
        ${locks.view()}
    </section>`;
}
