// Draws the changes of a directory over time, with a slider that selects a point in time.
import { html, nothing, svg } from './lit-html.js';
import { date, isToday, minute, weekday } from './format.js';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** The ranges of the timeline. Each has a name, a bucket length, a bucket count and the distance between labels. */
export const RANGES = [
    ['Last hour', 30_000, 120, 10 * 60_000],
    ['Last day', 600_000, 144, 4 * HOUR],
    ['Last week', HOUR, 168, DAY],
    ['Last month', 6 * HOUR, 120, 5 * DAY],
];

const MIDDLE = 76;
const UP = 68;
const DOWN = 44;

/** Returns the height of a bar. The scale is logarithmic, so that small counts remain visible beside large counts. */
const height = (number, most, room) => (number ? Math.max(3, (room * Math.log1p(number)) / Math.log1p(most)) : 0);

const percent = part => `${(100 * part).toFixed(3)}%`;

function bars(buckets, isSince) {
    const up = buckets.map(({ made, edited }) => made + edited);
    const most = Math.max(...up, ...buckets.map(({ deleted }) => deleted));
    const width = percent(0.6 / buckets.length);
    return buckets.map((bucket, i) => {
        const x = percent((i + 0.2) / buckets.length);
        const above = height(up[i], most, UP);
        const below = height(bucket.deleted, most, DOWN);
        const since = isSince(i) ? 'since' : '';
        return svg`${above ? svg`<rect class="made ${since}" x=${x} width=${width} y=${MIDDLE - above} height=${above} />` : nothing}${
            below ? svg`<rect class="taken ${since}" x=${x} width=${width} y=${MIDDLE + 4} height=${below} />` : nothing
        }`;
    });
}

/** Returns the label of a day. Narrow windows show only the weekday. */
const dayMark = time =>
    isToday(time)
        ? 'today'
        : svg`${weekday(time).slice(0, 3)}<tspan class="wide-only"> ${new Date(time).getDate()}</tspan>`;

/** Returns the axis labels for the round times within the range. */
function marks(from, to, distance) {
    const found = [];
    for (let time = new Date(from).setHours(0, 0, 0, 0); time < to; time += distance)
        if (time > from + (to - from) / 100 && time < to - (to - from) / 20) found.push(time);
    return found.map(
        time =>
            svg`<text x=${percent((time - from) / (to - from))} y="148">${
                distance < DAY ? minute(time) : distance === DAY ? dayMark(time) : date(time)
            }</text>`,
    );
}

/**
 * @param line `{from, to, range, buckets}`, with times in milliseconds since 1970
 * @param chosen the selected time, or null for the present
 * @param onMove gets the time while the handle moves, and whether the handle was released
 */
export function timeline({ from, to, range, buckets }, chosen, onMove) {
    const [, step, number, distance] = RANGES[range];
    const at = Math.floor(Math.min(1, Math.max(0, ((chosen ?? to) - from) / (to - from))) * number) / number;
    const move = isThere => event =>
        onMove(from + event.target.value * step, isThere, Number(event.target.value) === number);
    const words = chosen ? `${weekday(chosen)} ${date(chosen)}, ${minute(chosen)}` : 'now';
    return html`<div class="timeline">
        <svg aria-hidden="true">
            <rect class="after" x=${percent(at)} width=${percent(1 - at)} y="0" height="128" />
            <rect class="axis" width="100%" height="1" y=${MIDDLE + 2} />
            <rect class="axis" width="100%" height="1" y="128" />
            ${bars(buckets, i => i >= at * number - 0.5)}${marks(from, to, distance)}
            <rect class="now" x=${percent(at)} width="2" y="4" height="126" />
        </svg>
        <input
            type="range"
            min="0"
            max=${number}
            .value=${String(Math.round(at * number))}
            aria-label="The point in time to show"
            aria-valuetext=${words}
            @input=${move(false)}
            @change=${move(true)}
        />
    </div>`;
}
