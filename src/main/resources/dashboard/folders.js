// The other folders of this server, each of which has a page of its own.
import { html, nothing } from './lit-html.js';
import { get } from './api.js';
import { closeButton, open } from './dialog.js';
import { icon, name } from './parts.js';
import { draw } from './state.js';

/** `{folder, url, isOwn}` of those that this browser may open; empty unless there are several. */
export let all = [];

export async function find() {
    const { folders } = await get('v1/folders').catch(() => ({ folders: all }));
    const own = folders.find(one => one.isOwn);
    // Through a proxy, or a tunnel from another port, the addresses that the server knows lead elsewhere.
    const isDirect = own && new URL(own.url).href === location.origin + location.pathname;
    all = isDirect && folders.length > 1 ? folders : [];
    draw();
}

export const badge = () =>
    html`${icon('files')}<span><span class="unseen">Folder: </span>${name(all.find(one => one.isOwn).folder.split('/').pop())}</span>`;

const row = ({ folder, url, isOwn }) =>
    html`<li><a data-row href=${url}>${name(folder)}${isOwn ? html`<small>this page</small>` : nothing}</a></li>`;

export function choose() {
    open(
        () =>
            html`<h2 id="dialog-title">Folders of this server</h2>
                <ol class="found">
                    ${all.map(row)}
                </ol>
                <p class="acts">${closeButton}</p>`,
    );
    find();
}
