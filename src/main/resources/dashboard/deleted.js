// Lists deleted files, with one row for each deletion.
import { html, nothing } from './lit-html.js';
import { count, link, many, moment, nameOf, size, versionsLink } from './format.js';
import { icon, ifWriting, name } from './parts.js';
import { attempt, say } from './dialog.js';
import { post, Refused } from './api.js';
import { hasMajority } from './state.js';
import { showing } from './progress.js';
import * as folder from './folder.js';

const NAMES_SHOWN = 3;

const isDirectory = ({ path, names }) => path.endsWith('/') && !names.length;

const FORBIDDEN = 403;
const NOT_FOUND = 404;
const GONE = 410;

/** Reports how many files were restored and how many failed. */
function tell({ path, files }, undo, done, failed, reason) {
    const back = files === 1 ? `${nameOf(path)} was restored.` : `${many(done, 'file')} ${done === 1 ? 'was' : 'were'} restored.`;
    say(
        html`<a href=${link('files', path)}>${back}</a>${failed ? ` ${many(failed, 'file')} failed: ${reason}.` : ''}`,
        async () => {
            await undo();
            say('Undone.');
        },
    );
}

/** Returns `{wish, files}` to undo the last deletion of a directory, or null if no file was deleted with it. */
async function lastDeletion(path) {
    try {
        const plan = await post(`v1/rewind/${folder.pathIn(path)}`, { to: 'deletion', plan: true });
        const files = plan.back + plan.lost;
        return files ? { wish: { to: 'deletion', now: plan.now }, files } : null;
    } catch (refused) {
        if (refused.status === NOT_FOUND) return null;
        throw refused;
    }
}

/**
 * Restores a directory, including its permissions and empty subdirectories. The row may also stand for files that
 * were deleted before their directory was deleted or renamed.
 */
async function rewind(deletion, isLast) {
    const { path, index } = deletion;
    const last = isLast ? await lastDeletion(path) : null;
    const files = (last ?? deletion).files;
    const go = wish => during(path, files, onDone => folder.rewind(path, wish, onDone));
    const { left, back } = await go(last?.wish ?? { to: String(index - 1), keepNew: true });
    tell({ path, files }, () => go(back), files - left.length, left.length, left[0]?.reason);
}

async function restore(deletion, paths) {
    const restored = [];
    let refusal = null;
    await during(deletion.path, paths.length, async onDone => {
        for (const path of paths) {
            try {
                restored.push([path, await folder.restore(path)]);
            } catch (refused) {
                if (!(refused instanceof Refused)) throw refused;
                refusal = refused;
            }
            onDone(restored.length, paths.length);
        }
    });
    if (!restored.length) throw refusal;
    const undo = async () => {
        for (const [path, revision] of restored) await folder.remove(path, revision);
    };
    tell(deletion, undo, restored.length, paths.length - restored.length, refusal?.message);
}

async function bringBack(deletion, isLast) {
    const { path, names } = deletion;
    if (!isDirectory(deletion)) {
        await restore(deletion, names.length ? names.map(each => path + each) : [path]);
        return;
    }
    try {
        await rewind(deletion, isLast);
    } catch (refused) {
        // Restore the files one by one if the rewind is too old or the user is a guest.
        if (refused.status !== GONE && refused.status !== FORBIDDEN) throw refused;
        await restore(deletion, await folder.deletedBelow(path));
    }
}

/** Shows the progress of an operation on many files. */
export const during = (path, of, work, title = 'Restoring') => showing(of > 1 && { title, path, of }, work);

function label({ path, names, files }, directory) {
    const shown = path.slice(directory.length);
    if (!names.length) return name(shown);
    const more = files - NAMES_SHOWN;
    return html`${name(names.slice(0, NAMES_SHOWN).join(', '))}${more > 0 ? ` and ${count(more)} more` : ''}${shown ? html` in ${name(shown)}` : nothing}`;
}

const line = directory => (deletion, row, all) => {
    const isLast = all.findIndex(one => one.path === deletion.path) === row;
    const { path, files, bytes, node, time, index } = deletion;
    const isLarge = deletion.names.length && deletion.names.length < files;
    const to = path.endsWith('/') || !path ? link(`history@${index - 1}`, path) : versionsLink(path);
    return html`<li>
        ${icon(path.endsWith('/') ? 'files' : 'file')}<a class="filename" data-row href=${to}
            >${label(deletion, directory)}<small
                >${files > 1 ? `${many(files, 'file')}, ` : ''}${size(bytes)}, deleted ${moment(time)} by ${node}</small
            ></a
        >${
            isLarge
                ? html`<a class="button" href=${to}>See all ${count(files)}</a>`
                : ifWriting(html`<button
                      ?disabled=${!hasMajority()}
                      @click=${() => attempt(() => bringBack(deletion, isLast))}
                      aria-label="Restore ${files > 1 ? `${count(files)} files of ` : ''}${path || 'the folder'}"
                  >
                      Restore${files > 1 ? ` ${count(files)}` : ''}
                  </button>`, 'guest')
        }
    </li>`;
};

/** @param directory the common parent, which is omitted from the paths */
export const deletions = (found, directory) =>
    found.length
        ? html`<ol class="versions deletions">
              ${found.map(line(directory))}
          </ol>`
        : html`<p class="hint">The history has no deleted files.</p>`;
