import { existsSync, mkdirSync, chmodSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Logger, PodRuntimeError } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { Mutex } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { candidateIds, isInRange, usableNamespaceIds } from "../../../core/agent/namespace-ids.ts";
import type { IdRange } from "../../../core/agent/user-policy.ts";
import { namesOfId } from "../named-user.ts";

/** Where nss-systemd(8) finds users that are not in `/etc/passwd`. A reboot empties it. */
const userDatabase = "/run/userdb";

interface AccountsFile {
  readonly version: 1;
  /** Namespaces and their ids. */
  readonly ids: readonly (readonly [string, number])[];
}

const accountName = (namespace: string): string => `revoada-${encodeURIComponent(namespace)}`;

/** Gives the user and its group a name, without which `ssh`, `initdb` and others refuse to run. */
function publishName(name: string, id: number): void {
  if (mkdirSync(userDatabase, { recursive: true }) !== undefined) chmodSync(userDatabase, 0o755);
  const account = { homeDirectory: "/nonexistent", shell: "/usr/sbin/nologin", locked: true };
  const records = {
    user: { userName: name, uid: id, gid: id, disposition: "system", ...account },
    group: { groupName: name, gid: id, disposition: "system" },
  };
  for (const [kind, record] of Object.entries(records)) {
    const file = join(userDatabase, `${name}.${kind}`);
    replaceFile(file, JSON.stringify(record));
    chmodSync(file, 0o644);
    const link = join(userDatabase, `${id}.${kind}`);
    rmSync(link, { force: true });
    symlinkSync(`${name}.${kind}`, link);
  }
}

/**
 * Gives each namespace one id, for its user and its group. The id follows from the name, so all nodes agree without a quorum. Where an account
 * of the machine or another namespace has it, this node takes the next free one.
 */
export class NamespaceAccounts {
  readonly range: IdRange;
  readonly #file: string;
  readonly #logger: Logger | undefined;
  /** An id is never given to another namespace, since files outside volumes keep it. */
  readonly #ids: Map<string, number>;
  /** The ids that were checked against the machine's accounts since the daemon started. */
  readonly #checked = new Map<string, number>();
  readonly #mutex = new Mutex();

  constructor(file: string, logger?: Logger) {
    const maps = ["uid_map", "gid_map"].map((name) => `/proc/self/${name}`).filter((path) => existsSync(path));
    this.range = usableNamespaceIds(maps.map((path) => readFileSync(path, "utf8")));
    this.#file = file;
    this.#logger = logger;
    const stored = readJsonFile<Partial<AccountsFile> | null>(file)?.ids;
    const isValid = (entry: unknown): boolean =>
      Array.isArray(entry) && Number.isInteger(entry[1]) && isInRange(entry[1] as number, this.range);
    this.#ids = new Map(Array.isArray(stored) ? stored.filter(isValid) : []);
  }

  /** Rejects with `RUNTIME_FORBIDDEN_USER` if no id is left. */
  async idOf(namespace: string): Promise<number> {
    return this.#checked.get(namespace) ?? this.#mutex.run(() => this.#assign(namespace));
  }

  async #assign(namespace: string): Promise<number> {
    const id = this.#checked.get(namespace) ?? (await this.#findFree(namespace));
    try {
      if (this.#ids.get(namespace) !== id) {
        this.#ids.set(namespace, id);
        const content: AccountsFile = { version: 1, ids: [...this.#ids] };
        await writeDurably(this.#file, [Buffer.from(JSON.stringify(content))], { mode: 0o600 });
      }
      if (!this.#checked.has(namespace) && existsSync(dirname(userDatabase))) publishName(accountName(namespace), id);
    } catch (error) {
      // Programs must also start on a full disk.
      this.#logger?.warn("failed to record the user of a namespace", { namespace, id, error });
    }
    this.#checked.set(namespace, id);
    return id;
  }

  async #findFree(namespace: string): Promise<number> {
    const isFree = async (id: number): Promise<boolean> =>
      (await namesOfId(id)).every((name) => name === accountName(namespace));
    const known = this.#ids.get(namespace);
    if (known !== undefined && (await isFree(known))) return known;
    const taken = new Set(this.#ids.values());
    for (const id of candidateIds(namespace, this.range)) if (!taken.has(id) && (await isFree(id))) return id;
    const { from, to } = this.range;
    throw new PodRuntimeError(
      "RUNTIME_FORBIDDEN_USER",
      `the user ids ${from} to ${to} are used up: set runAsUser and runAsGroup, or delete old namespaces from ${this.#file} and restart the daemon`,
    );
  }
}
