// The entries of a directory, with their order, filter and selection.
import * as folder from './folder.js';

/** The size of the first request, which is kept small so that rows appear quickly. */
const FIRST = 500;

const letters = new Intl.Collator(undefined, { numeric: true });
export const COLUMNS = {
    Name: (a, b) => (b.type === 'directory') - (a.type === 'directory') || letters.compare(a.name, b.name),
    Size: (a, b) => (b.size ?? -1) - (a.size ?? -1),
    Changed: (a, b) => b.time - a.time,
    'Changed on': (a, b) => letters.compare(a.node ?? '', b.node ?? ''),
};

export const order = { column: 'Name', isReversed: false };

/** Removes case and accents, as the search does. */
const plain = text => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();

export class Listing {
    /** Null until the first entries are loaded. */
    entries = null;
    /** The sorted entries that match the filter. */
    shown = [];
    isWhole = false;
    /** The log index at which the first entries were read. */
    index = 0;
    filter = '';
    /** The names of the selected entries. */
    chosen = new Set();
    /** The name of the focused entry. `anchor` is the start of a Shift selection. */
    cursor = null;
    anchor = null;

    /** @param past the log index of an earlier time, or null */
    constructor(directory, past) {
        this.directory = directory;
        this.past = past;
    }

    /** @param onPart is called when more entries are loaded */
    async read(onPart) {
        const isFirst = !this.entries;
        let part = await folder.list(this.directory, this.past, isFirst && { limit: FIRST });
        const { index } = part;
        let all = part.entries;
        while (part.isWhole === false) {
            if (isFirst) this.#take(all, index, false, onPart);
            part = await folder.list(this.directory, this.past, { after: all.at(-1).name });
            all = all.concat(part.entries);
        }
        this.#take(all, index, true, onPart);
    }

    #take(entries, index, isWhole, then) {
        entries.forEach(entry => {
            entry.time ??= Date.parse(entry.modified ?? 0);
        });
        Object.assign(this, { entries: [...entries], index, isWhole });
        this.sort();
        then();
    }

    sort() {
        const compare = COLUMNS[order.column];
        this.entries.sort((a, b) => compare(a, b) || letters.compare(a.name, b.name));
        if (order.isReversed) this.entries.reverse();
        this.select(this.filter);
    }

    /** Applies a filter. Hidden entries are deselected, so that no action changes them. */
    select(filter) {
        const words = plain(filter).split(/\s+/).filter(Boolean);
        const fits = entry => words.every(word => (entry.plain ??= plain(entry.name)).includes(word));
        this.filter = filter;
        this.shown = this.entries?.filter(fits) ?? [];
        if (this.chosen.size) this.chosen = new Set(this.chosenEntries().map(entry => entry.name));
    }

    at(name) {
        return this.shown.findIndex(entry => entry.name === name);
    }

    chosenEntries() {
        return this.shown.filter(entry => this.chosen.has(entry.name));
    }

    toggle(name) {
        if (!this.chosen.delete(name)) this.chosen.add(name);
        this.anchor = name;
    }

    /** Selects all entries from the anchor to a name. */
    extend(name) {
        const to = this.at(name);
        const from = this.at(this.anchor) < 0 ? to : this.at(this.anchor);
        this.chosen = new Set(this.shown.slice(Math.min(from, to), Math.max(from, to) + 1).map(entry => entry.name));
    }

    chooseAll(isOn) {
        this.chosen = new Set(isOn ? this.shown.map(entry => entry.name) : []);
    }
}
