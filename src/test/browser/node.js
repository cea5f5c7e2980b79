// Starts a real single-node cluster on this machine, with HTTPS enabled for remote access.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const PROGRAM = process.env.LOCKSTEP ?? join(import.meta.dirname, '../../../lockstep');
const CERTIFICATE =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=localhost -keyout web.key -out web.crt';

let reserved = Number(process.env.TEST_PORT ?? 0);

/** Returns an address that the integration test has reserved. In a manual run, it picks a currently free port. */
export async function freeAddress() {
    if (reserved) return `127.0.0.1:${reserved++}`;
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address();
    server.close();
    await once(server, 'close');
    return `127.0.0.1:${port}`;
}

export class RealNode {
    #home = mkdtempSync(join(tmpdir(), 'lockstep-browser-'));

    async start() {
        execFileSync('openssl', CERTIFICATE.split(' '), { cwd: this.#home, stdio: 'ignore' });
        this.options = {
            cwd: this.#home,
            env: {
                ...process.env,
                LOCKSTEP_CONFIG: join(this.#home, 'lockstep.toml'),
                LOCKSTEP_ID: 'web1',
                LOCKSTEP_LISTEN: await freeAddress(),
                LOCKSTEP_HTTP: await freeAddress(),
                LOCKSTEP_HTTPS: await freeAddress(),
                LOCKSTEP_HTTPS_CERTIFICATE: join(this.#home, 'web.crt'),
                LOCKSTEP_HTTPS_KEY: join(this.#home, 'web.key'),
            },
        };
        this.address = `http://${this.options.env.LOCKSTEP_HTTP}`;
        this.folder = join(this.#home, 'shared');
        await this.#spawn(['init', '--folder', 'shared'], 1);
    }

    /** Sets up an additional folder, and runs both folders in one process. */
    async addFolder(name) {
        await this.#end();
        const own = {
            LOCKSTEP_LISTEN: await freeAddress(),
            LOCKSTEP_HTTP: await freeAddress(),
            LOCKSTEP_HTTPS: await freeAddress(),
        };
        const settings = Object.entries({ ...this.options.env, ...own })
            .filter(([key]) => /^LOCKSTEP_(ID|LISTEN|HTTP)/.test(key))
            .flatMap(([key, value]) => [key.replace('LOCKSTEP', '-').replaceAll('_', '-').toLowerCase(), value]);
        this.options.env = { ...process.env, LOCKSTEP_CONFIG: this.options.env.LOCKSTEP_CONFIG };
        this.run('init', '--no-start', '--folder', name, ...settings);
        await this.#spawn(['node'], 2);
    }

    async #spawn(command, nodes) {
        this.process = spawn(PROGRAM, command, this.options);
        let said = '';
        for await (const text of this.process.stderr.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
            said += text;
            if (said.split(' runs: ').length > nodes) {
                this.process.stderr.resume();
                return;
            }
        }
        throw new Error(`the node has exited: ${said}`);
    }

    /** Runs a `lockstep` command with the configuration of this node, and returns its output. */
    run(...command) {
        return execFileSync(PROGRAM, command, { ...this.options, encoding: 'utf8', stdio: 'pipe' }).trim();
    }

    /** Waits until all changes are committed. curl starts much faster than `lockstep sync`. */
    sync() {
        const request = ['--json', JSON.stringify({ all: true, timeoutMillis: 600_000 }), `${this.address}/v1/sync`];
        const answer = execFileSync('curl', ['--silent', '--noproxy', '*', ...request], { encoding: 'utf8' });
        if (!JSON.parse(answer).done) throw new Error(answer);
    }

    async #end() {
        if (this.process?.exitCode === null) {
            this.process.kill();
            await once(this.process, 'exit');
        }
    }

    async stop() {
        await this.#end();
        rmSync(this.#home, { recursive: true });
    }
}
