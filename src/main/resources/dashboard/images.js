// Tells the user about databases that are delivered in an older state. Most screens load this only when it is needed.
import { html } from './lit-html.js';
import { ask } from './api.js';
import { closeButton, open } from './dialog.js';

export const olderImage = ({ path, time, node, isSubstitute }) =>
    html`<p class="why-not">
        The database ${path} ${isSubstitute ? 'is no longer available for that time' : 'was not copied at exactly that time'}.
        You get its older state of ${new Date(time).toLocaleString()} from ${node}, without any later transactions.
    </p>`;

export const warn = images =>
    open(
        () =>
            html`<h2 id="dialog-title">Older than requested</h2>
                ${images.map(olderImage)}
                <p class="acts">${closeButton}</p>`,
    );

/** Warns if the address delivers an older image than it names. */
export async function check(path, address) {
    const header = (await ask(address, { method: 'HEAD' })).headers.get('Lockstep-Older-Image');
    if (!header) return;
    const [time, node, substitute] = header.split(' ');
    warn([{ path, time, node, isSubstitute: !!substitute }]);
}
