import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { ignore } from "@revoada/utils";
import { run, succeeds } from "./command.ts";
import { attemptFilter, staleAttempts } from "./core/attempts.ts";
import { deleteTableScript, type Table, tableName, updateScript } from "./core/nft-table.ts";
import { type Rules, staleFlows } from "./core/service-rules.ts";
import { runScript } from "./nft-script.ts";

/** The copy of the tables of NetworkPolicies. It is written before them, and deleted after them. On a full disk it is empty. */
export const policyFileName = "policies.nft";

/** True if a `PolicyFirewall` with this directory may have rules in the kernel. Saves loading it where there are none. */
export function hasPolicyRules(directory: string): boolean {
  return existsSync(join(directory, policyFileName));
}

/** Keeps this package's nftables table up to date. It touches no other table. */
export class Firewall implements AsyncDisposable {
  readonly #scriptPath: string;
  /** Undefined while the kernel's state is unknown. */
  #table: Table | undefined;
  #flows: Rules["flows"] = new Map();
  #targets: Rules["targets"] = new Map();
  #sweeps: Promise<void> = Promise.resolve();
  #isSweepQueued = false;

  constructor(directory: string) {
    this.#scriptPath = resolve(directory, "update.nft");
  }

  async apply({ table, flows, targets }: Rules): Promise<void> {
    const script = updateScript(this.#table, table);
    if (script === "") return;
    this.#table = undefined;
    await runScript(script, this.#scriptPath);
    this.#table = table;
    this.#targets = targets;
    this.#queueSweep();
    // `conntrack` is optional, and also fails if nothing matches.
    for (const filter of staleFlows(this.#flows, flows)) await succeeds(`conntrack -D ${filter}`);
    this.#flows = flows;
  }

  /** Notices `nft flush ruleset`, which reloading the host's firewall usually runs. The next `apply` then restores the table. */
  async verify(): Promise<void> {
    const chain = await run(`nft list chain ${tableName} nat-output`).catch(
      ignore("the table is then written anew", ""),
    );
    if (!chain.includes("goto")) this.#table = undefined;
  }

  async remove(): Promise<void> {
    await runScript(deleteTableScript, this.#scriptPath);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sweeps;
  }

  /** In the background, because a busy host takes long to list its connections. */
  #queueSweep(): void {
    if (this.#isSweepQueued) return;
    this.#isSweepQueued = true;
    this.#sweeps = this.#sweeps.then(async () => {
      this.#isSweepQueued = false;
      const listing = await run(`conntrack -L ${attemptFilter}`).catch(ignore("conntrack is optional", ""));
      for (const filter of staleAttempts(listing, this.#targets)) await succeeds(`conntrack -D ${filter}`);
    });
  }
}
