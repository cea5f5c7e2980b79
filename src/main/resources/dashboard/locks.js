// Lists the cluster locks on the Overview screen.
import { html, nothing } from './lit-html.js';
import { get } from './api.js';
import { count, moment } from './format.js';
import { name } from './parts.js';
import { drawSoon } from './state.js';

const READ_EVERY_MILLIS = 3_000;
const SHOWN_MAX = 10;

let locks = [];

async function read() {
    if (document.hidden || !document.querySelector('main.overview')) return;
    const found = (await get('v1/locks').catch(() => null))?.locks ?? [];
    if (JSON.stringify(found) === JSON.stringify(locks)) return;
    locks = found;
    drawSoon();
}

setInterval(read, READ_EVERY_MILLIS);
read();

const row = ({ path, user, node, since, isSilent }) =>
    html`<div>
        <dt class="filename">${name(path || 'The whole folder')}<small>since ${moment(since)}${isSilent ? ', silent' : ''}</small></dt>
        <dd>${name(user)} on ${node}</dd>
    </div>`;

export const view = () =>
    locks.length
        ? html`<header><h2>Locks</h2>${locks.length > SHOWN_MAX ? html`<small>${SHOWN_MAX} of ${count(locks.length)}</small>` : nothing}</header>
              <dl class="facts">${locks.slice(0, SHOWN_MAX).map(row)}</dl>`
        : nothing;
