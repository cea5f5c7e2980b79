// The Conflicts screen, on which the user chooses which version of a conflicting file to keep.
import { html, nothing } from './lit-html.js';
import { directoryOf, link, many, marked, moment, nameOf, size } from './format.js';
import { icon, ifWriting, loadStyle, name, whyNot } from './parts.js';
import { attempt, close, open as openDialog, say, sentence } from './dialog.js';
import { calmly, check, draw, hasMajority } from './state.js';
import { get, post } from './api.js';
import { sides } from './compare.js';
import * as folder from './folder.js';

const SHOWN_MAX = 200;
const MARKER = /^(<{7}|>{7}) /m;

await loadStyle('conflicts.css');

let conflicts = null;
let problem = null;
let chosen = null;
/** The conflict copy that the URL names. It is stored because an event can arrive before the first list. */
let wanted = '';

let contents = [null, null];
/** The three-way merge of the chosen conflict, `{why}` if there is none, or null while it is loading. */
let merged = null;

/** @param copy the path of the conflict copy to show, or empty to show the first conflict */
export async function open(copy) {
    wanted = copy;

    try {
        conflicts = (await get('v1/conflicts')).conflicts;
        problem = null;
    } catch (refused) {
        problem = sentence(refused.message);
    }
    await choose(wanted);
}

async function choose(copy) {
    const conflict = conflicts?.find(one => one.copy === copy) ?? conflicts?.[0] ?? null;
    const isSame =
        chosen &&
        conflict &&
        chosen.copyRevision === conflict.copyRevision &&
        chosen.fileRevision === conflict.fileRevision;
    chosen = conflict;
    if (!isSame) [contents, merged] = [[null, null], null];
    draw();
    if (!conflict) return;
    const found = await Promise.all([
        conflict.fileRevision
            ? folder.content(conflict.file, conflict.fileRevision, conflict.fileBytes)
            : { why: 'The file was deleted or renamed meanwhile.' },
        folder.content(conflict.copy, conflict.copyRevision, conflict.copyBytes),
        get(`v1/conflicts/merge?${new URLSearchParams({ copy: conflict.copy })}`).catch(refused => ({ why: refused.message })),
    ]);
    if (chosen !== conflict) return;
    merged = found.pop();
    contents = found;
    draw();
}

const readAgain = calmly(() => open(wanted || chosen?.copy));

export function changed(changes) {
    if (
        changes.some(
            ({ what, path }) =>
                what === 'conflict' || conflicts?.some(one => one.file === path || one.copy === path),
        )
    )
        readAgain();
}

/** For each way to resolve a conflict, returns the message to show and a function that undoes it. */
const SETTLED = {
    file: ({ file, fileRevision, copy }, _, saved) => [
        saved
            ? `The merged text was saved as ${nameOf(file)}.`
            : `${nameOf(file)} was kept, and the copy was deleted.`,
        async () => {
            if (saved) await folder.restore(file, fileRevision, saved);
            await folder.restore(copy);
            say(saved ? 'Undone: both files were restored.' : 'Undone: the copy was restored.');
        },
    ],
    copy: ({ file, fileRevision, copy }) => [
        `The copy has replaced ${nameOf(file)}.`,
        async () => {
            await folder.move(file, copy);
            if (fileRevision) await folder.restore(file, fileRevision);
            say(fileRevision ? 'Undone: both files were restored.' : 'Undone: the copy has its previous name again.');
        },
    ],
    both: ({ copy }, path) => [
        `Both files were kept. The copy was renamed to ${nameOf(path)}.`,
        async () => {
            await folder.move(path, copy);
            say('Undone: the copy has its previous name again.');
        },
    ],
};

let isSettling = false;

/**
 * Resolves a conflict, by default the selected one. Further calls are ignored until the next conflict is shown.
 *
 * @param saved the new revision of the file if the merged text was saved to it
 */
async function settle(keep, saved, conflict = chosen) {
    if (isSettling) return;
    isSettling = true;
    const { copy, copyRevision } = conflict;
    const fileRevision = saved ?? conflict.fileRevision;
    try {
        const { path, revision } = await post('v1/conflicts/settle', { copy, copyRevision, fileRevision, keep });
        await open('');
        say(...(keep === 'merged' ? SETTLED.file(conflict, path, revision) : SETTLED[keep](conflict, path, saved)));
    } finally {
        isSettling = false;
    }
    await check();
}

/** Opens the merge dialog. Saving replaces the file, unless it has changed meanwhile, and deletes the copy. */
function merge() {
    // The selection may change while the dialog is open.
    const [conflict, why, [mine, copy]] = [chosen, merged.why, contents];
    const { file, fileRevision, fileNode, copyNode } = conflict;
    // The node removes a byte order mark from the merged text.
    const start = why ? mine.text : (mine.text.startsWith('\ufeff') ? '\ufeff' : '') + merged.text;
    const field = () => document.getElementById('merged');
    const save = () =>
        attempt(async () => {
            if (MARKER.test(field().value) && !MARKER.test(mine.text + copy.text)) {
                say('Choose a text for each marked place, and remove the lines with <<<<<<<, ======= and >>>>>>>.');
                return;
            }
            // A text area converts all line endings to LF, so restore CRLF if the file had it.
            const text = mine.text.includes('\r\n') ? field().value.replaceAll('\n', '\r\n') : field().value;
            const revision = await folder.put(file, new Blob([text]), fileRevision);
            close();
            await settle('file', revision, conflict);
        });
    const take = text => () => {
        field().value = text;
        field().focus();
    };
    openDialog(
        () =>
            html`<h2 id="dialog-title">Merge ${name(nameOf(file))}</h2>
                <div class="heads">
                    <p><b>${fileNode}</b></p>
                    <p><b>${copyNode}</b></p>
                </div>
                ${sides(mine, copy)}
                <p class="acts">
                    <span>Begin with the text of</span><button @click=${take(mine.text)}>${fileNode}</button
                    ><button @click=${take(copy.text)}>${copyNode}</button
                    >${why ? nothing : html`<button @click=${take(start)}>both</button>`}
                </p>
                <textarea
                    id="merged"
                    aria-label="The merged text"
                    spellcheck="false"
                    .defaultValue=${start}
                ></textarea>
                <p class="acts">
                    <button class="main" @click=${save}>Save</button><button @click=${close}>Cancel</button>
                </p>`,
        'wide-dialog',
    );
}

const button = (number, keep, label) =>
    ifWriting(html`<button
        class="settle"
        aria-keyshortcuts=${number}
        ?disabled=${!hasMajority() || (keep === 'file' && !chosen.fileRevision)}
        @click=${() => attempt(() => settle(keep))}
    >
        <kbd aria-hidden="true">${number}</kbd>${label}
    </button>`);

/** The node's name is added to the name of the download, so that both versions can be opened at the same time. */
const download = (path, revision, node) =>
    revision
        ? html`<a class="button" href=${folder.download(path, revision)} download=${nameOf(marked(chosen.file, node ?? revision))}
              aria-label="Download ${node ? `${node}’s` : 'this'} version">Download</a>`
        : nothing;

const side = (number, keep, node, how, time, bytes) =>
    html`<div>
        <p>
            <b>${node ?? 'Unknown'}</b><span class="soft">${how}</span
            ><small>${[moment(time), size(bytes)].filter(Boolean).join(', ')}</small>
        </p>
        <span class="acts">${download(chosen[keep], chosen[`${keep}Revision`], node)}${button(number, keep, `Keep ${node ? `${node}’s` : 'this'}`)}</span>
    </div>`;

const changedBy = (node, lines) =>
    lines.length ? `${node} changed ${lines.length > 1 ? 'lines' : 'line'} ${lines.slice(0, 8).join(', ')}${lines.length > 8 ? ' and more' : ''}. ` : '';

/** Says who changed which lines of the common version, and offers the merge if the changes do not overlap. */
function mergeOffer() {
    if (!merged || merged.why) return nothing;
    const { overlaps, fileLines, copyLines } = merged;
    return html`<p class="acts merge">
        <span>${changedBy(chosen.fileNode, fileLines)}${changedBy(chosen.copyNode, copyLines)}The changes ${overlaps ? `overlap in ${many(overlaps, 'place')}` : 'do not overlap'}.</span>
        ${overlaps ? nothing : ifWriting(html`<button class="main" ?disabled=${!hasMajority()} @click=${() => attempt(() => settle('merged'))}>Merge both changes</button>`)}
    </p>`;
}

const index = revision => Number.parseInt(revision, 10);

const standing = ({ fileRevision, copyRevision }) =>
    !fileRevision
        ? 'the file was deleted or renamed'
        : index(fileRevision) < index(copyRevision)
          ? 'was committed first and kept the name'
          : 'kept the name and was edited later';

const item = conflict =>
    html`<li>
        <a data-row href=${link('conflicts', conflict.copy)} aria-current=${conflict === chosen ? 'true' : nothing}>
            <span
                ><b class="filename">${name(nameOf(conflict.file))}</b
                ><small>${name(directoryOf(conflict.copy).slice(0, -1))}</small></span
            ><small class="n">${moment(conflict.copyTime)}</small></a
        >
    </li>`;

export function view() {
    if (problem)
        return html`<section class="verdict">
            <h1>The conflicts cannot be read now.</h1>
            <p>${problem}</p>
        </section>`;
    if (!conflicts) return nothing;
    if (!conflicts.length) {
        return html`<section class="verdict ok">
            <h1>${icon('ok', true)}<span>No conflicts.</span></h1>
            <p>When two people save the same file at the same time, both versions are kept and shown here.</p>
        </section>`;
    }
    const { fileNode, fileTime, fileBytes, copyNode, copyTime, copyBytes } = chosen;
    const canMerge = contents.every(content => content?.encoding === 'utf-8');
    return html`<section class="conflicts">
        <h1>
            ${conflicts.length === 1 ? 'One file was' : `${conflicts.length} files were`} changed on two nodes at the same time
        </h1>
        <p class="soft">Both versions are kept on every node. You can choose later, because conflicts do not block replication.</p>
        <div class="split">
            <ol class="versions long" aria-label="Conflicts">
                ${conflicts.slice(0, SHOWN_MAX).map(item)}
            </ol>
            <div class="against">
                <div class="heads">
                    ${side(1, 'file', fileNode, standing(chosen), fileTime, fileBytes)}${side(2, 'copy', copyNode, 'was saved as a conflict copy', copyTime, copyBytes)}
                </div>
                ${sides(...contents)}${mergeOffer()}${whyNot()}
                <footer class="bar">
                    <p>The version that you discard is kept in the history.</p>
                    <span class="acts"
                        >${canMerge ? ifWriting(html`<button ?disabled=${!hasMajority()} @click=${merge}>Merge by hand</button>`) : nothing}${button(3, 'both', 'Keep both as files')}</span
                    >
                </footer>
            </div>
        </div>
    </section>`;
}
