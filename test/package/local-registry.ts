/**
 * A registry of npm packages on this machine: those that the checkout has installed. With it `npm install` does what it
 * does for people, and needs no network.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Folders of installed packages, by name. A name may have several, of different versions. */
const installed = (): ReadonlyMap<string, readonly string[]> => {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, { readonly name?: string }>>;
  };
  const found = new Map<string, string[]>();
  for (const [path, aliased] of Object.entries(lock.packages)) {
    const name = aliased.name ?? path.split('node_modules/').at(-1) ?? '';
    if (path === '' || !existsSync(join(root, path, 'package.json'))) continue;
    found.set(name, [...(found.get(name) ?? []), join(root, path)]);
  }
  return found;
};

/** The package in `folder` as npm packs it, but for what is installed in it. */
const packed = (folder: string): Buffer => {
  const scratch = mkdtempSync(join(tmpdir(), 'ironkeel-packed-'));
  try {
    symlinkSync(folder, join(scratch, 'package'));
    const words = ['-C', scratch, '-chf', '-', '--exclude', 'package/node_modules', 'package'];
    // Stored, and not compressed: it stays on this machine, and a compiler takes seconds to shrink.
    return gzipSync(execFileSync('tar', words, { maxBuffer: 1 << 28 }), { level: 0 });
  } finally {
    rmSync(scratch, { recursive: true });
  }
};

/** Tarballs by name and version. All registries of a worker share them, because making one takes up to a second. */
const tarballs = new Map<string, Buffer>();

interface Published {
  readonly name: string;
  readonly version: string;
}

export class LocalRegistry {
  readonly #server: Server;
  readonly #packages = new Map(installed());

  private constructor() {
    this.#server = createServer((request, response) => {
      const [name = '', version] = decodeURIComponent(request.url ?? '/')
        .slice(1)
        .split('/-/');
      const body = version === undefined ? this.#document(name) : this.#tarball(name, basename(version, '.tgz'));
      response.writeHead(body === undefined ? 404 : 200).end(body ?? '{}');
    });
  }

  static async start(): Promise<LocalRegistry> {
    const registry = new LocalRegistry();
    await new Promise<void>((resolve) => registry.#server.listen(0, '127.0.0.1', resolve));
    return registry;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  /** Adds this package, as `npm pack` made it. */
  publish(file: string): void {
    const { name, version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Published;
    this.#packages.set(name, [root]);
    tarballs.set(`${name}@${version}`, readFileSync(file));
  }

  close(): void {
    this.#server.close();
  }

  #document(name: string): string | undefined {
    const folders = this.#packages.get(name);
    if (folders === undefined) return undefined;
    const versions = folders.map((folder) => {
      const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { readonly version: string };
      const shasum = createHash('sha1')
        .update(this.#tarball(name, manifest.version) ?? '')
        .digest('hex');
      const dist = { tarball: `${this.url}${name}/-/${manifest.version}.tgz`, shasum };
      return [manifest.version, { ...manifest, dist }] as const;
    });
    return JSON.stringify({ name, 'dist-tags': { latest: versions[0]?.[0] }, versions: Object.fromEntries(versions) });
  }

  #tarball(name: string, version: string): Buffer | undefined {
    const key = `${name}@${version}`;
    const folder = this.#packages
      .get(name)
      ?.find((path) => readFileSync(join(path, 'package.json'), 'utf8').includes(`"version": "${version}"`));
    const tarball = tarballs.get(key) ?? (folder === undefined ? undefined : packed(folder));
    if (tarball !== undefined) tarballs.set(key, tarball);
    return tarball;
  }
}
