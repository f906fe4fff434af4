import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { ignore } from "@revoada/utils";
import { run } from "../command.ts";
import { bridgeName, type Table, updateScript } from "../core/nft-table.ts";
import { policyFileName } from "../firewall.ts";
import { runScript } from "../nft-script.ts";

const families = ["ip", "bridge"] as const;
const name = "revoada-policy";

type Tables = Readonly<Record<(typeof families)[number], Table>>;

async function changes(current: Tables | undefined, next: Tables): Promise<string> {
  await setImmediate();
  return families.map((family) => updateScript(current?.[family], next[family], `${family} ${name}`)).join("");
}

/** Tells these tables from emptied ones, and from an old copy that the host's firewall has loaded. */
function stamp(version: string): string {
  return families
    .map((family) => `${family} ${name} stamp`)
    .map((chain) => `add chain ${chain}\nflush chain ${chain}\nadd rule ${chain} return comment "${version}"\n`)
    .join("");
}

/** Without it, packets between two pods of a node skip the `ip` table. The bridge's own flag overrules the sysctl. */
async function enableBridgeFilter(): Promise<void> {
  const link = await run(`ip -details link show ${bridgeName}`).catch(ignore("ip fails if the link does not exist"));
  if (link === undefined) return;
  if (!existsSync("/proc/sys/net/bridge")) await run("modprobe br_netfilter");
  if (!link.includes("nf_call_iptables 1")) await run(`ip link set ${bridgeName} type bridge nf_call_iptables 1`);
}

/** The tables of NetworkPolicies, and a copy on disk from which a node repairs them even if it has restarted without a quorum. A full disk costs only that copy. */
export class SavedTables {
  readonly #path: string;
  /** Undefined while the kernel's state is unknown. */
  #tables: Tables | undefined;
  #version: string | undefined;
  /** The script of the current tables, while the disk does not take it. */
  #unsaved: string | undefined;

  constructor(directory: string) {
    this.#path = resolve(directory, policyFileName);
  }

  async apply(tables: Tables): Promise<void> {
    // `removeKernelNetwork` may have run meanwhile.
    if (!this.#mayExist()) this.#tables = undefined;
    const update = this.#tables && (await changes(this.#tables, tables));
    if (update === "") return;
    // An update would put a new stamp on damaged tables.
    const mayUpdate = update !== undefined && (await this.#isIntact());
    const version = randomUUID();
    this.#tables = undefined;
    await this.#save((await changes(undefined, tables)) + stamp(version));
    this.#version = version;
    if (mayUpdate) await this.#execute(update + stamp(version));
    else await this.#restore();
    this.#tables = tables;
  }

  /** Resolves with true if it had to load the tables. */
  async repair(): Promise<boolean> {
    if (this.#unsaved !== undefined) await this.#save(this.#unsaved);
    return this.#mayExist() && this.#restore();
  }

  async #restore(): Promise<boolean> {
    this.#version ??= /comment "(.+)"\n$/.exec(await readFile(this.#path, "utf8"))?.[1];
    // A full disk leaves the copy empty, and a power loss can cut it short. No pod starts before the next `apply`.
    const isLost = this.#version !== undefined && !(await this.#isIntact());
    if (isLost) await (this.#unsaved === undefined ? run(["nft", "-f", this.#path]) : this.#execute(this.#unsaved));
    await enableBridgeFilter();
    return isLost;
  }

  async remove(): Promise<void> {
    if (!this.#mayExist()) return;
    this.#tables = undefined;
    // A kernel without the family `bridge` could not even add the table to delete it.
    const present = (await run("nft list tables")).split("\n").filter((line) => line.endsWith(` ${name}`));
    for (const table of present) await run(`nft delete ${table}`);
    this.#unsaved = undefined;
    await rm(this.#path, { force: true });
  }

  #mayExist(): boolean {
    return this.#unsaved !== undefined || existsSync(this.#path);
  }

  /** Never rejects. */
  async #save(script: string): Promise<void> {
    const draft = `${this.#path}.new`;
    const isSaved = await writeFile(draft, script)
      .then(() => rename(draft, this.#path))
      .then(() => true, ignore("each repair tries again", false));
    this.#unsaved = isSaved ? undefined : script;
    if (isSaved) return;
    await rm(draft, { force: true }).catch(ignore("the next copy replaces it"));
    // The next process would load an old copy over newer rules. An empty one needs no room, and still tells it that there are rules.
    await writeFile(this.#path, "").catch(ignore("each repair tries again"));
  }

  async #isIntact(): Promise<boolean> {
    const stamps = families.map((family) =>
      run(`nft --terse list chain ${family} ${name} stamp`).catch(ignore("the table is then written anew", "")),
    );
    return (await Promise.all(stamps)).every((chain) => chain.includes(`"${this.#version}"`));
  }

  #execute(script: string): Promise<void> {
    return runScript(script, `${this.#path}.update`);
  }
}
