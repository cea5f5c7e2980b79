// The actions on the selected entries of a directory. Every change can be undone.
import { ask, Refused } from './api.js';
import { directoryOf, link, many, marked, named, nameOf } from './format.js';
import { askName, attempt, confirm, say } from './dialog.js';
import { hasMajority, mayChange, state } from './state.js';
import { during } from './deleted.js';

import { askDirectory } from './picker.js';
import { each, told } from './work.js';
import * as folder from './folder.js';



/** The node accepts 32 KiB for the URL and the headers. */
const ADDRESS_LENGTH_MAX = 28_000;

const isDirectory = entry => entry.type === 'directory';
const called = entries => (entries.length === 1 ? entries[0].name : many(entries.length, entries.some(isDirectory) ? 'item' : 'file'));
const were = entries => `${called(entries)} ${entries.length === 1 ? 'was' : 'were'}`;
const shown = directory => nameOf(directory.slice(0, -1)) || 'the folder';

/** Navigates away from an open file or directory that was moved or deleted. */
function follow(from, to) {
    const isOpen = path => location.hash === link('files', path);
    if (isOpen(from)) location.hash = link('files', to ?? directoryOf(from));
    else if (isOpen(`${from}/`)) location.hash = link('files', to ? `${to}/` : directoryOf(from));
}

function save(address, fileName) {
    Object.assign(document.createElement('a'), { href: address, download: fileName }).click();
}

/** @param entries the entries to download, or empty for the whole directory */
export async function download(listing, entries) {
    const { directory, past } = listing;
    const [first] = entries;
    if (entries.length === 1 && !isDirectory(first)) {
        save(folder.download(directory + first.name, !past && first.revision, past), first.name);
        if (past) await folder.checkImage(directory + first.name, past);
        return;
    }
    const chosen = new Set(entries);
    const rest = entries.length ? listing.entries.filter(entry => !chosen.has(entry)) : [];
    const names = listing.isWhole && rest.length < entries.length ? rest.map(one => ['except', one.name]) : entries.map(one => ['name', one.name]);
    const address = folder.url('archive', directory, names);
    if (address.length > ADDRESS_LENGTH_MAX)
        throw new Refused(0, 'Too many files are selected for one archive. Select fewer files, or the whole directory.');
    // Check first, because the dashboard cannot show the error of a download.
    await ask(folder.url('archive', directory, [...names, ['check', true]]));
    save(address, `${entries.length === 1 ? first.name : nameOf(directory.slice(0, -1) || state.cluster.folder)}.zip`);
}

export const rename = (directory, entry) =>
    askName(`Rename ${entry.name}`, entry.name, 'Rename', async text => {
        const go = async (from, to) => {
            await folder.move(from, to);
            follow(from, to);
        };
        const [from, to] = [directory + entry.name, directory + named(text)];
        await go(from, to);
        say(`${entry.name} was renamed to ${nameOf(to)}.`, async () => {
            await go(to, from);
            say('Undone.');
        });
    });

const outside = (directory, entries) => {
    const inside = new Set(entries.map(entry => `${directory}${entry.name}/`));
    return path => !inside.has(path);
};

const move = (directory, entries) =>
    askDirectory(`Move ${called(entries)}`, 'Move here', directory, outside(directory, entries), async target => {
        if (target === directory) throw new Refused(0, `${called(entries)} ${entries.length === 1 ? 'is' : 'are'} there already.`);
        const go = (from, to, all) =>
            each('Moving to', to, all, async ({ name }) => {
                await folder.move(from + name, to + name);
                follow(from + name);
            });
        const result = await go(directory, target, entries);
        say(told(`${were(result.done)} moved to ${shown(target)}.`, result), async () => {
            say(told('Undone.', await go(target, directory, result.done)));
        });
    });

/** Returns the path of the copy, which gets a suffix if the name exists. */
async function copyOne(from, to) {
    for (let number = from === to ? 1 : 0; ; number++) {
        const path = number ? marked(to, number > 1 ? `copy ${number}` : 'copy') : to;
        try {
            await folder.copy(from, path);
            return path;
        } catch (refused) {
            if (refused.code !== 'already-exists') throw refused;
        }
    }
}

async function copyBelow(from, to) {
    const [, ...all] = await folder.everything(from);
    const go = entry => folder.copy(entry.path, to + entry.path.slice(from.length));
    // Copy the directories first, so that they keep their permissions.
    const directories = await each('Copying', from, all.filter(isDirectory), go, 1);
    const files = await each('Copying', from, all.filter(entry => !isDirectory(entry)), go);
    return [...directories.refusals, ...files.refusals];
}

const copy = (directory, entries) =>
    askDirectory(`Copy ${called(entries)}`, 'Copy here', directory, outside(directory, entries), async target => {
        const to = String(await folder.logIndex());
        const copies = new Map();
        const result = await each('Copying to', target, entries, async entry => {
            copies.set(entry, await copyOne(directory + entry.name, target + entry.name));
        });
        for (const entry of result.done.filter(isDirectory))
            result.refusals.push(...(await copyBelow(directory + entry.name, copies.get(entry))));
        const now = await folder.logIndex();
        say(told(`${were(result.done)} copied to ${shown(target)}.`, result), async () => {
            const back = path => folder.rewind(path, { to, now, keepNew: false });
            say(told('Undone.', await each('Removing the copies', '', [...copies.values()], back, 1)));
        });
    });

/** @param seen the log index of the listing; entries changed later are kept */
export function remove(directory, entries, seen) {
    const gone = async entry => {
        const path = directory + entry.name;
        if (isDirectory(entry)) await during(path, 2, () => folder.removeDirectory(path, seen), 'Deleting');
        else await folder.remove(path, entry.revision);
        follow(path);
    };
    const back = ({ name, type }) =>
        type === 'directory'
            ? during(name, 2, onDone => folder.rewind(directory + name, { to: String(seen), keepNew: true }, onDone))
            : folder.restore(directory + name);
    const all = async () => {
        const result = await each('Deleting in', directory, entries, gone);
        const { done } = result;
        say(told(`${were(done)} deleted.`, result), async () => {
            // A node runs only one rewind at a time.
            const returned = await each('Restoring', directory, done, back, done.some(isDirectory) ? 1 : undefined);
            say(told(`${were(returned.done)} restored.`, returned));
        });
    };
    const isFull = entries.some(entry => isDirectory(entry) && entry.files !== 0);
    if (entries.length === 1 && !isFull) attempt(all);
    else
        confirm(
            `Delete ${called(entries)}${isFull ? ` and everything in ${entries.length === 1 ? 'it' : 'them'}` : ''}?`,
            'The files are deleted on all nodes. You can restore them from the history.',
            `Delete ${called(entries)}`,
            all,
        );
}

export const makeDirectory = directory =>
    askName('New directory', '', 'Create', async text => {
        const path = directory + named(text);
        await folder.makeDirectory(path);
        location.hash = link('files', `${path}/`);
        say(`${text} was created.`, async () => {
            await folder.removeDirectory(path, state.cluster.committed);
            follow(path);
            say('Undone.');
        });
    });

/** Returns the actions that the user may run on the entries, as `[{label, key, run, isOff}]`. */
export function actions(listing, entries, mayAdd) {
    const { directory, past } = listing;
    const isOneFile = entries.length === 1 && !isDirectory(entries[0]);
    const change = (label, key, run) => ({ label, key, run, isOff: !hasMajority() });
    const mayArrange = !past && mayChange();
    const start = () => attempt(() => download(listing, entries));
    return [
        (isOneFile || !past) && { label: isOneFile ? 'Download' : 'Download as ZIP', key: 'd', run: start },
        mayArrange && entries.length === 1 && change('Rename', 'F2', () => rename(directory, entries[0])),
        mayArrange && change('Move', 'm', () => move(directory, entries)),
        mayArrange && change('Copy', 'c', () => copy(directory, entries)),
        (mayArrange || (!past && mayAdd && !entries.some(isDirectory))) &&
            change('Delete', 'Delete', () => remove(directory, entries, listing.index)),
    ].filter(Boolean);
}
