// Formats numbers, times and paths.

const DAY_MILLIS = 86_400_000;
const LOCALE = 'en-GB';

export const count = number =>
    Math.round(number)
        .toString()
        .replace(/\B(?=(\d{3})+$)/g, '\u202f');

export const many = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

const UNITS = [
    [1e15, 'PB'],
    [1e12, 'TB'],
    [1e9, 'GB'],
    [1e6, 'MB'],
    [1e3, 'KB'],
];

/** Follows the same rules as `Words.bytes` in the node. */
export function size(bytes) {
    if (bytes == null) return '';
    const [unit, name] = UNITS.find(([one]) => bytes / one >= 0.9995) ?? [1, bytes === 1 ? 'byte' : 'bytes'];
    const tenths = Math.round((10 * bytes) / unit);
    return `${tenths >= 1000 || unit === 1 ? Math.round(bytes / unit) : (tenths / 10).toFixed(1)}\u00a0${name}`;
}

const part = options => {
    const format = new Intl.DateTimeFormat(LOCALE, options);
    return millis => format.format(millis);
};
export const clock = part({ hour: '2-digit', minute: '2-digit', second: '2-digit' });
export const minute = part({ hour: '2-digit', minute: '2-digit' });
export const date = part({ day: 'numeric', month: 'long' });
const dateWithYear = part({ day: 'numeric', month: 'long', year: 'numeric' });
export const weekday = part({ weekday: 'long' });

const midnight = millis => new Date(millis).setHours(0, 0, 0, 0);
const daysAgo = millis => Math.round((midnight(Date.now()) - midnight(millis)) / DAY_MILLIS);
export const isToday = millis => daysAgo(millis) === 0;
const dated = millis => (new Date(millis).getFullYear() === new Date().getFullYear() ? date : dateWithYear)(millis);

/** Returns a text such as `Today` or `Thursday 12 March`. */
export function day(millis) {
    const ago = daysAgo(millis);
    return ago === 0 ? 'Today' : ago === 1 ? 'Yesterday' : `${weekday(millis)} ${dated(millis)}`;
}

/** Returns a text such as `today 10:24` or `11 March`. */
export function moment(millis) {
    if (!millis) return '';
    const ago = daysAgo(millis);
    return ago === 0 ? `today ${minute(millis)}` : ago === 1 ? `yesterday ${minute(millis)}` : dated(millis);
}

const SPANS = [
    [DAY_MILLIS, 'day'],
    [3_600_000, 'hour'],
    [60_000, 'minute'],
    [1000, 'second'],
];

export function span(millis) {
    const [unit, name] = SPANS.find(([least]) => millis >= least) ?? SPANS.at(-1);
    return many(Math.floor(Math.max(0, millis) / unit), name);
}

// In paths, the API prints `\xNN` for a backslash and for a byte that is not text.

const ESCAPED = /(\\x[0-9a-f]{2})/i;

const encodeName = name =>
    name
        .split(ESCAPED)
        .map((text, i) => (i % 2 ? `%${text.slice(2)}` : encodeURIComponent(text)))
        .join('');

/** Percent-encodes a path for an API URL. */
export const address = path => path.split('/').map(encodeName).join('/');

/** Escapes a name as the API does. */
export const named = text =>
    text.replace(/[\\\p{Cc}]/gu, one =>
        encodeURIComponent(one).replace(/%?([0-9A-F]{2})/g, (_, hex) => `\\x${hex.toLowerCase()}`),
    );

/** Returns the link to a path on a screen. */
export const link = (page, path = '') => `#${page}${path && '/'}${path.split('/').map(encodeURIComponent).join('/')}`;

/** Returns the link to the versions of a file. A final `@` is added if the path itself looks like `PATH@REVISION`. */
export const versionsLink = (path, revision) =>
    `${link('history', path)}${revision ? `@${revision}` : /@(\d+\.\d+)?$/.test(path) ? '@' : ''}`;

export const nameOf = path => path.slice(path.lastIndexOf('/') + 1);
export const directoryOf = path => path.slice(0, path.lastIndexOf('/') + 1);

/** Adds a suffix to a name, before its extension. */
export function marked(path, mark) {
    const [, stem, extension] = nameOf(path).match(/^(.+?)(\.[^. ]{1,16})?$/);
    return `${directoryOf(path)}${stem} (${mark})${extension ?? ''}`;
}
