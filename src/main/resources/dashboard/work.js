// Runs an operation on many items, a few at a time.
import { Refused } from './api.js';
import { sentence } from './dialog.js';
import { many } from './format.js';
import { showing } from './progress.js';

/** A browser allows six connections to a node. Two are kept for events and other requests. */
export const AT_ONCE = 4;

/** Calls `work` for each item, even if other items fail. Returns `{done, refusals}`. */
export function each(title, path, things, work, atOnce = AT_ONCE) {
    return showing(things.length > 1 && { title, path, of: things.length }, async onDone => {
        const result = { done: [], refusals: [] };
        const left = things.values();
        const worker = async () => {
            for (const thing of left) {
                try {
                    await work(thing);
                    result.done.push(thing);
                } catch (refused) {
                    if (!(refused instanceof Refused)) throw refused;
                    result.refusals.push(refused);
                }
                onDone(result.done.length + result.refusals.length, things.length);
            }
        };
        await Promise.all(Array.from({ length: atOnce }, worker));
        return result;
    });
}

/** Adds the failures to a message. Throws the first error if all items failed. */
export function told(text, { done, refusals }) {
    if (!done.length && refusals.length) throw refusals[0];
    return refusals.length ? `${text} ${many(refusals.length, 'other')} failed: ${sentence(refusals[0].message)}` : text;
}
