// Uploads one file, and resumes the upload if the connection breaks.
import { ask, get } from './api.js';
import * as folder from './folder.js';

const AGAIN_MILLIS = 2_000;
/** An upload without progress for this long is retried, because a dead connection reports no error. */
const STALLED_MILLIS = 30_000;
const COMPARED_BYTES_MAX = 256 << 20;
/** The maximum number of consecutive attempts that make no progress although the node answers. */
const TRIES_MAX = 3;
const UNDECIDED = [0, 502, 503, 504];
const PRECONDITION_FAILED = 412;

const pause = () =>
    new Promise(resolve => {
        setTimeout(resolve, AGAIN_MILLIS);
    });

/**
 * @param upload `{path, file, before, stop}`; this function updates its fields `sent` and `isBroken`
 * @return the new revision, or null if the upload was cancelled
 */
export async function send(upload, onChange) {
    const { path, file, stop } = upload;
    const id = crypto.randomUUID();
    let offset = 0;
    for (let tries = 0, isRepeated = false; !stop.signal.aborted; isRepeated = true) {
        try {
            return await attempt(upload, id, offset, onChange);
        } catch (refused) {
            if (stop.signal.aborted) break;
            const arrived = isRepeated && refused.status === PRECONDITION_FAILED && (await revisionOf(path, file));
            if (arrived) return arrived;
            if (!UNDECIDED.includes(refused.status) || ++tries > TRIES_MAX || !(await isReadable(file))) throw refused;
        }
        upload.isBroken = true;
        onChange();
        const { received, wasAway } = await receivedOf(id, stop.signal);
        if (wasAway || received > offset) tries = 0;
        offset = received;
    }
    ask(`v1/uploads/${id}`, { method: 'DELETE' }).catch(() => {});
    return null;
}

async function attempt(upload, id, offset, onChange) {
    const { path, file, before, stop } = upload;
    const stalled = new AbortController();
    let timer = 0;
    const onSent = bytes => {
        Object.assign(upload, { sent: offset + bytes, isBroken: false });
        clearTimeout(timer);
        // There is no timeout after the last byte, because the commit can take a long time.
        if (upload.sent < file.size) timer = setTimeout(() => stalled.abort(), STALLED_MILLIS);
        onChange();
    };
    onSent(0);
    try {
        return await folder.put(path, file.slice(offset), before, {
            onSent,
            headers: { 'Lockstep-Upload': id, 'Lockstep-Offset': offset },
            signal: AbortSignal.any([stop.signal, stalled.signal]),
        });
    } finally {
        clearTimeout(timer);
    }
}

/** Waits until the node answers again, and returns how many bytes it has received. */
async function receivedOf(id, signal) {
    for (let wasAway = false; !signal.aborted; wasAway = true) {
        await pause();
        try {
            return { ...(await get(`v1/uploads/${id}`, { signal })), wasAway };
        } catch (refused) {
            if (!UNDECIDED.includes(refused.status ?? 0)) throw refused;
        }
    }
    return { received: 0 };
}

const isReadable = file =>
    file
        .slice(0, 1)
        .arrayBuffer()
        .catch(() => false);

/**
 * Returns the current revision if its content equals the file. An earlier attempt then succeeded, and only its response
 * was lost.
 */
async function revisionOf(path, file) {
    const [latest] = (await folder.history(path, 1).catch(() => null))?.revisions ?? [];
    if (!latest?.current || latest.size !== file.size || file.size > COMPARED_BYTES_MAX) return null;
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await file.arrayBuffer()));
    return latest.digest.endsWith([...digest].map(one => one.toString(16).padStart(2, '0')).join(''))
        ? latest.revision
        : null;
}
