// Sends requests to the node that serves the dashboard.

/** A failed request. The status is 0 if the node did not answer. */
export class Refused extends Error {
    constructor(status, reason, code) {
        super(reason);
        this.status = status;
        this.code = code;
    }
}

function refusal(status, text) {
    const unexplained = `The node answered with status ${status}.`;
    try {
        const { error, code } = JSON.parse(text);
        return new Refused(status, error ?? unexplained, code);
    } catch {
        return new Refused(status, unexplained);
    }
}

export async function ask(address, options) {
    let response;
    try {
        response = await fetch(address, options);
    } catch {
        throw new Refused(0, 'The node does not answer.');
    }
    if (!response.ok) throw refusal(response.status, await response.text());
    return response;
}

export const get = async (address, options) => (await ask(address, options)).json();

export async function post(address, body = {}, headers = {}) {
    const response = await ask(address, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: { 'Content-Type': 'application/json', ...headers },
    });
    const text = await response.text();
    return text ? JSON.parse(text) : {};
}

/** Uploads a file and reports the progress, which `fetch` cannot do. */
export const send = (address, file, headers, onSent, signal) =>
    new Promise((resolve, reject) => {
        const request = new XMLHttpRequest();
        request.open('PUT', address);
        Object.entries({ 'Content-Type': 'application/octet-stream', ...headers }).forEach(([name, value]) =>
            request.setRequestHeader(name, value),
        );
        request.upload.onprogress = event => onSent(event.loaded);
        request.onerror = () => reject(new Refused(0, 'The file could not be read, or the node does not answer.'));
        request.onabort = request.onerror;
        signal?.addEventListener('abort', () => request.abort());
        request.onload = () => {
            if (request.status >= 200 && request.status < 300) resolve(request.getResponseHeader('ETag'));
            else reject(refusal(request.status, request.responseText));
        };
        request.send(file);
    });
