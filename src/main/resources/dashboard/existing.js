// Asks whether an upload may replace files that the user has not seen.
import { html, nothing } from './lit-html.js';
import { directoryOf, marked, moment, nameOf, size } from './format.js';
import { attempt, close, open } from './dialog.js';
import { seen, upload } from './upload.js';
import * as folder from './folder.js';

/** @param met the uploads that were refused, because another file exists at their path */
export async function ask(met) {
    const there = [];
    for (const directory of new Set(met.map(({ path }) => directoryOf(path)))) {
        const listing = await attempt(() => folder.list(directory));
        listing?.entries.forEach(entry => there.push({ ...entry, path: directory + entry.name }));
    }
    const found = met.map(one => ({ ...one, entry: there.find(entry => entry.path === one.path) }));
    const files = found.filter(({ entry }) => entry?.type !== 'directory');
    const replace = () => {
        close();
        files.forEach(({ path, entry }) => (entry ? seen.set(path, entry.revision) : seen.delete(path)));
        upload(files);
    };
    const keepBoth = () => {
        close();
        upload(met.map(({ path, file }) => ({ path: marked(path, 'uploaded'), file })));
    };
    open(
        () =>
            html`<h2 id="dialog-title">
                    ${met.length === 1 ? 'A file with this name already exists' : `${met.length} files already exist`}
                </h2>
                <ul class="met">
                    ${found.slice(0, 8).map(
                        ({ path, file, entry }) =>
                            html`<li>
                                <b class="filename">${nameOf(path)}</b>
                                <small
                                    >${entry ? html`existing: ${entry.type === 'directory' ? 'a directory' : size(entry.size)}${entry.modified ? `, ${moment(Date.parse(entry.modified))}` : ''}; ` : nothing}yours:
                                    ${size(file.size)}</small
                                >
                            </li>`,
                    )}
                </ul>
                <p>Replaced files are kept in the history.</p>
                <p class="acts">
                    <button class="main" @click=${keepBoth}>Keep both</button
                    >${files.length ? html`<button @click=${replace}>Replace</button>` : nothing}<button
                        @click=${close}
                    >
                        Do not upload
                    </button>
                </p>`,
    );
}
