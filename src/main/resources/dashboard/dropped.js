// Lists the files and directories that the user has dropped on the page.
import { named } from './format.js';

const fileOf = entry =>
    new Promise((resolve, reject) => {
        entry.file(resolve, reject);
    });
const batchOf = reader =>
    new Promise((resolve, reject) => {
        reader.readEntries(resolve, reject);
    });

/** Lists a dropped entry recursively as `[{path, file}]`. An empty directory is listed without a file. */
export async function filesIn(entry, directory) {
    const path = directory + named(entry.name);
    if (entry.isFile) return [{ path, file: await fileOf(entry) }];
    const found = [];
    const reader = entry.createReader();
    for (let batch = await batchOf(reader); batch.length; batch = await batchOf(reader)) {
        for (const child of batch) found.push(...(await filesIn(child, `${path}/`)));
    }
    return found.length ? found : [{ path }];
}
