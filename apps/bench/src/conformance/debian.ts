import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runTool } from "./run-tool.ts";

/** The last release whose source package of Kubernetes holds the tests and their dependencies. */
const release = "bookworm";
const keyring = "/usr/share/keyrings/debian-archive-keyring.gpg";

/** Fetches from the host's Debian mirror with an apt state of its own. Nothing is installed on the host. */
export class DebianArchive {
  readonly #directory: string;
  readonly #signal: AbortSignal;

  private constructor(directory: string, signal: AbortSignal) {
    this.#directory = directory;
    this.#signal = signal;
  }

  static async open(directory: string, signal: AbortSignal): Promise<DebianArchive> {
    const sources = await runTool(["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)"], {
      signal,
    });
    const mirror = sources.split("\n").find((uri) => /\/debian(\/|\.list\/?)?$/.test(uri));
    if (mirror === undefined) throw new Error("the host's apt sources name no Debian mirror");
    for (const folder of ["lists/partial", "archives/partial", "none"])
      mkdirSync(join(directory, folder), { recursive: true });
    const lines = ["deb", "deb-src"].map((type) => `${type} [signed-by=${keyring}] ${mirror} ${release} main\n`);
    writeFileSync(join(directory, "sources.list"), lines.join(""));
    writeFileSync(join(directory, "status"), "");
    const archive = new DebianArchive(directory, signal);
    await archive.#apt("update", "--error-on=any");
    return archive;
  }

  /** Unpacks a source package, with Debian's patches, as the new directory `target`. */
  async unpackSource(name: string, target: string): Promise<void> {
    await this.#apt("source", "--download-only", name);
    // apt has checked the files against the signed index.
    for (const file of this.#downloads(".dsc"))
      await this.#run("dpkg-source", "--no-check", "--no-copy", "--extract", file, target);
  }

  /** Unpacks these packages alone below `root`. */
  async unpack(names: readonly string[], root: string): Promise<void> {
    await this.#apt("download", ...names);
    await this.#extract(root);
  }

  /** Unpacks these packages and all that they depend on below `root`. */
  async unpackWithDependencies(names: readonly string[], root: string): Promise<void> {
    await this.#apt("install", "--download-only", "--no-install-recommends", "--yes", ...names);
    await this.#extract(root);
  }

  async #extract(root: string): Promise<void> {
    for (const file of this.#downloads(".deb")) {
      await this.#run("dpkg-deb", "--extract", file, root);
      rmSync(file);
    }
  }

  #downloads(ending: string): string[] {
    const folder = join(this.#directory, "archives");
    return readdirSync(folder).flatMap((name) => (name.endsWith(ending) ? [join(folder, name)] : []));
  }

  #apt(...words: readonly string[]): Promise<string> {
    const places = {
      "Etc::SourceList": "sources.list",
      "Etc::SourceParts": "none",
      "Etc::PreferencesParts": "none",
      "State::Lists": "lists",
      "State::Status": "status",
      Cache: ".",
    };
    const options = Object.entries(places).map(([name, path]) => `-oDir::${name}=${join(this.#directory, path)}`);
    return this.#run("apt-get", "-qq", "-oAcquire::Retries=3", "-oDebug::NoLocking=1", ...options, ...words);
  }

  #run(...command: readonly string[]): Promise<string> {
    return runTool(command, { cwd: join(this.#directory, "archives"), signal: this.#signal });
  }
}
