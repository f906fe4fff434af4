/**
 * Keeps V8's compiled code between starts.
 *
 * Node's own cache is made before a module runs, so it lacks nearly all functions. This one is made afterwards, and has those that were called.
 */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Script } from "node:vm";
import { crc32 } from "node:zlib";

const checksumBytes = 4;
/** A file is replaced once its code has grown by this factor. */
const worthwhileGrowth = 1.05;

interface Compiled {
  readonly script: Script;
  readonly file: string;
  readonly sourceChecksum: number;
  /** Zero if there was no usable cache. */
  readonly cachedBytes: number;
}

/** A file has a CRC-32 of the source and the code, then the code. V8 checks neither, and would crash on what a power cut leaves. */
function readCode(file: string, sourceChecksum: number): Buffer | undefined {
  try {
    const bytes = readFileSync(file);
    const code = bytes.subarray(checksumBytes);
    return bytes.readUInt32BE(0) === crc32(code, sourceChecksum) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** The cached code of one kind of process or thread. */
export class CodeCache {
  readonly #directory: string;
  readonly #unsaved: Compiled[] = [];

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Compiles a script, from the cache if possible. `name` is its name there. */
  compile(filename: string, name: string): Script {
    const source = readFileSync(filename);
    const sourceChecksum = crc32(source);
    const file = join(this.#directory, `${name}.code`);
    const cachedData = readCode(file, sourceChecksum);
    const script = new Script(source.toString(), { filename, cachedData });
    const cachedBytes = script.cachedDataRejected === false ? (cachedData?.length ?? 0) : 0;
    this.#unsaved.push({ script, file, sourceChecksum, cachedBytes });
    return script;
  }

  /** Saves the scripts that had no cache. Costs nothing if there are none. */
  saveMissing(): void {
    for (const compiled of this.#unsaved.splice(0)) if (compiled.cachedBytes === 0) save(compiled);
  }

  /** Saves one script if more of it has run than its cache has. False if none was left. */
  improveOne(): boolean {
    const compiled = this.#unsaved.pop();
    if (compiled !== undefined) save(compiled);
    return compiled !== undefined;
  }
}

function save({ script, file, sourceChecksum, cachedBytes }: Compiled): void {
  const code = script.createCachedData();
  if (code.length < cachedBytes * worthwhileGrowth) return;
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32BE(crc32(code, sourceChecksum));
  const temporary = `${file}.${process.pid}`;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    try {
      writeFileSync(temporary, Buffer.concat([checksum, code]), { mode: 0o600 });
      renameSync(temporary, file);
    } finally {
      rmSync(temporary, { force: true });
    }
  } catch {
    // On a full or read-only disk, starts are only slower.
  }
}
