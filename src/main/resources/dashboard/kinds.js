// Finds the kind of a file from its extension.

/** SVG is shown as code, because it could run scripts. */
const ENDINGS = {
    picture: 'png jpg jpeg gif webp avif',
    video: 'mp4 m4v mov webm',
    audio: 'mp3 m4a ogg flac wav',
    pdf: 'pdf',
    markdown: 'md markdown',
    document: 'txt log doc docx odt rtf ppt pptx odp',
    table: 'csv tsv tab xls xlsx ods',
    archive: 'zip tar gz tgz xz zst bz2 7z jar deb rpm',
    code: 'html htm css js ts json xml svg yaml yml toml ini conf php py rb java c h go rs sh sql',
};
const KINDS = new Map(Object.entries(ENDINGS).flatMap(([kind, all]) => all.split(' ').map(ending => [ending, kind])));

export const kindOf = name => KINDS.get(name.match(/\.([^./]+)$/)?.[1].toLowerCase()) ?? 'file';

export const iconOf = ({ type, name }) =>
    type === 'directory' ? 'files' : kindOf(name).replace(/pdf|markdown/, 'document');

/** Returns whether the browser streams the file itself. */
export const isStreamed = name => ['video', 'audio', 'pdf'].includes(kindOf(name));
