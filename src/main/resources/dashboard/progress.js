// Shows the progress of long operations.
import { html } from './lit-html.js';
import { nameOf } from './format.js';
import { draw, drawSoon } from './state.js';

/** The running operations, as `{title, path, done, of}`. */
const going = new Set();

export const isBusy = () => going.size > 0;

/**
 * @param shown `{title, path, of}`, or false to show nothing
 * @param work gets a function to call with the finished count and the total
 */
export async function showing(shown, work) {
    if (!shown) return work(() => {});
    const mine = { ...shown, done: 0 };
    going.add(mine);
    draw();
    try {
        return await work((done, of) => {
            Object.assign(mine, { done, of });
            drawSoon();
        });
    } finally {
        going.delete(mine);
        draw();
    }
}

export const progress = () =>
    [...going].map(
        ({ title, path, done, of }) =>
            html`<div class="going">
                <p>${title} <b class="filename">${nameOf(path.replace(/\/$/, ''))}</b></p>
                <progress max=${of || 1} value=${done || 0} aria-label="Done"></progress>
            </div>`,
    );
