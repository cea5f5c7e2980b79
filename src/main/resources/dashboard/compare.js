// Shows two texts or pictures side by side.
import { html, nothing } from './lit-html.js';
import { many } from './format.js';
import { draw } from './state.js';

/** If more lines than this have moved, the diff would take seconds, so the texts are compared line by line instead. */
const EDITS_MAX = 1_000;
const LINES_MAX = 2_000;
/** The number of unchanged lines shown around a difference. Further unchanged lines are folded. */
const AROUND = 3;
const FOLDED_MIN = 6;

/** The diff function of the jsdiff library, which is loaded when the first texts are compared. */
let diffArrays = null;

/** Returns the rows of the comparison as `[left, right]`. A side that lacks the line is null. */
function rows(left, right) {
    const a = left.split(/\r?\n/);
    const b = right.split(/\r?\n/);
    let start = 0;
    while (start < a.length && start < b.length && a[start] === b[start]) start++;
    let end = 0;
    while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end++;
    const same = lines => lines.map(line => [line, line]);
    return [
        ...same(a.slice(0, start)),
        ...differing(a.slice(start, a.length - end), b.slice(start, b.length - end)),
        ...same(a.slice(a.length - end)),
    ];
}

/** Uses Myers' algorithm. It slows down with each difference, so lines that only one side has are removed first. */
function differing(a, b) {
    const shared = (lines, others) => lines.filter(line => others.has(line));
    const parts = diffArrays(shared(a, new Set(b)), shared(b, new Set(a)), { maxEditLength: EDITS_MAX }) ?? [];
    const common = parts.flatMap(part => (part.added || part.removed ? [] : part.value));
    let [i, j] = [0, 0];
    const found = common.flatMap(line => {
        const [fromA, fromB] = [i, j];
        [i, j] = [a.indexOf(line, i) + 1, b.indexOf(line, j) + 1];
        return [...paired(a.slice(fromA, i - 1), b.slice(fromB, j - 1)), [line, line]];
    });
    return [...found, ...paired(a.slice(i), b.slice(j))];
}

const paired = (a, b) => Array.from({ length: Math.max(a.length, b.length) }, (_, i) => [a[i] ?? null, b[i] ?? null]);

/** Highlights the words between the common prefix and the common suffix of two lines. */
function words(line, other) {
    if (line === null || other === null) return line ?? nothing;
    let start = 0;
    let end = 0;
    while (start < line.length && line[start] === other[start]) start++;
    while (end < Math.min(line.length, other.length) - start && line.at(-1 - end) === other.at(-1 - end)) end++;
    const isWord = letter => /[\p{L}\p{N}_.]/u.test(letter);
    while (start && isWord(line[start - 1])) start--;
    while (end && isWord(line.at(-end))) end--;
    return html`${line.slice(0, start)}<mark>${line.slice(start, line.length - end)}</mark>${line.slice(line.length - end)}`;
}

const cell = (line, other) =>
    html`<code class=${line === null ? 'none' : ''}>${line === other ? line : words(line, other)}</code>`;

/** Splits the rows into sections `{rows, isFolded}`. Unchanged rows far from any difference are folded. */
function stretches(all) {
    const found = [];
    const add = (from, to, isFolded) => from < to && found.push({ rows: all.slice(from, to), isFolded });
    let shown = 0;
    for (let at = 0; at < all.length;) {
        let end = at;
        while (end < all.length && all[end][0] === all[end][1]) end++;
        const from = at && at + AROUND;
        const to = end === all.length ? end : end - AROUND;
        if (to - from >= FOLDED_MIN && to - from < all.length) {
            add(shown, from, false);
            add(from, to, true);
            shown = to;
        }
        while (end < all.length && all[end][0] !== all[end][1]) end++;
        at = end;
    }
    add(shown, all.length, false);
    return found;
}

const row = ([a, b]) => html`<div class=${a === b ? '' : 'differs'}>${cell(a, b)}${cell(b, a)}</div>`;

const stretch = part =>
    part.isFolded
        ? html`<button
              class="quiet fold"
              @click=${() => {
                  part.isFolded = false;
                  last.view = null;
                  draw();
              }}
          >
              ${many(part.rows.length, 'unchanged line')}
          </button>`
        : part.rows.slice(0, LINES_MAX).map(row);

let last = {};
/** Caches the comparison, because the screen is redrawn often and the texts rarely change. */
function texts(left, right) {
    if (!diffArrays) {
        import('./diff/array.js').then(library => {
            diffArrays = library.diffArrays;
            draw();
        });
        return html`<div class="diff"></div>`;
    }
    if (last.left !== left || last.right !== right) last = { left, right, parts: stretches(rows(left, right)) };
    const isLong = last.parts.some(part => !part.isFolded && part.rows.length > LINES_MAX);
    const isSame = last.parts.every(part => part.rows.every(([a, b]) => a === b));
    last.view ??= html`${isSame && left !== right ? html`<p class="hint">Only the line endings differ.</p>` : nothing}
        <div class="diff" tabindex="0" role="group" aria-label="Comparison, line by line">
            ${last.parts.map(stretch)}${isLong ? html`<p class="hint">Only the first ${LINES_MAX} lines are shown.</p>` : nothing}
        </div>`;
    return last.view;
}

const one = (content, label) =>
    html`<div>
        ${
            content.image
                ? html`<img src=${content.image} alt=${label} />`
                : content.why
                  ? html`<p class="hint">${content.why}</p>`
                  : html`<pre>${content.text}</pre>`
        }
    </div>`;

/** Draws the comparison. Each side is a result of `content()` in folder.js, or null while it is loading. */
export function sides(left, right) {
    if (!left || !right) return html`<div class="diff"></div>`;
    if (left.text !== undefined && right.text !== undefined) return texts(left.text, right.text);
    return html`<div class="diff pair" tabindex="0" role="group" aria-label="Both versions">
        ${one(left, 'The version on the left')}${one(right, 'The version on the right')}
    </div>`;
}
