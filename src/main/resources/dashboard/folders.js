// Links to the dashboards of the other folders on this server. It is loaded only if the server has several folders.
import { html, nothing, render } from './lit-html.js';
import { get } from './api.js';
import { attempt, closeButton, open } from './dialog.js';
import { icon, name } from './parts.js';

const row = ({ folder, url, isOwn }) =>
    html`<li><a data-row href=${url}>${name(folder)}${isOwn ? html`<small>this page</small>` : nothing}</a></li>`;

async function choose() {
    const { folders } = await get('v1/folders');
    open(
        () =>
            html`<h2 id="dialog-title">Folders of this server</h2>
                <ol class="found">
                    ${folders.map(row)}
                </ol>
                <p class="acts">${closeButton}</p>`,
    );
}

const button = Object.assign(document.createElement('button'), { id: 'folders', className: 'quiet' });
button.addEventListener('click', () => attempt(choose));

/** Replaces the folder's path in the header with a button that lists the folders. */
export function offer(folders) {
    const own = folders.find(one => one.isOwn);
    // Behind a proxy or a tunnel with another port, the URLs that the server reports would not work.
    if (!own || new URL(own.url).href !== location.origin + location.pathname) return;
    const label = html`<span class="unseen">Folder: </span>${name(own.folder.split('/').pop())}`;
    render(html`${icon('files')}<span>${label}</span>`, button);
    const path = document.getElementById('folder');
    path.hidden = true;
    path.after(button);
}
