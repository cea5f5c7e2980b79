// Explains why the open file has not been replicated to every server.
import { html, nothing } from './lit-html.js';
import { draw } from './state.js';
import { nameOf } from './format.js';
import { name } from './parts.js';
import { get } from './api.js';
import { url } from './folder.js';

const ASK_AGAIN_MILLIS = 2000;

/** The states that need no explanation. If all servers are in these states, nothing is shown. */
const QUIET = ['there', 'not there', 'unknown'];

let path = null;
let servers = [];
let timer = 0;

const isPending = () => servers.some(server => !QUIET.includes(server.state));

/** @param chosen the path of the open file, or null if no file is open */
export function follow(chosen) {
    if (chosen !== path) servers = [];
    path = chosen;
    clearTimeout(timer);
    if (path) ask(path);
}

async function ask(mine) {
    const found = await get(url('state', mine)).catch(() => null);
    if (mine !== path) return;
    const wasPending = isPending();
    servers = found?.servers ?? [];
    clearTimeout(timer);
    if (isPending()) timer = setTimeout(askWhileShown, ASK_AGAIN_MILLIS);
    if (wasPending || isPending()) draw();
}

const askWhileShown = () => path && document.querySelector('.on-servers') && ask(path);

export const view = chosen =>
    chosen === path && isPending()
        ? html`<section class="on-servers" role="status">
              <p class="why-not"><b>${name(nameOf(path))}</b> is not the same on every server.</p>
              <ul>
                  ${servers.map(
                      ({ node, state, cause, advice }) =>
                          html`<li><b>${node}</b>: ${state}${cause ? `: ${cause}` : ''}. ${advice}</li>`,
                  )}
              </ul>
          </section>`
        : nothing;
