/** The service's private keys in the catalog. No face serves them, and those below `secret/` are encrypted before they reach the log. */
import { hash } from "node:crypto";
import type { CatalogEntry, CatalogOperation, Compare, Consistency, Fence, PrivateCatalog } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { keyAfter } from "@revoada/utils";
import { type Advice, type Claim, type History, historyId } from "./core/facts.ts";
import { withRetry } from "./core/history.ts";
import { type HttpsHost, serviceName, settingsKey } from "./host.ts";
import type { Account } from "./lego/account-files.ts";
import type { Settings, Variables } from "./settings.ts";

const maxOperations = 64;
const variablesKey = "secret/variables";
const accountKey = ({ server, email }: Settings): string => `secret/account/${hash("sha256", `${server} ${email}`)}`;
const historyKey = (history: History): string => `history/${hash("sha256", historyId(history))}`;
const adviceKey = ({ certificate }: Advice): string => `advice/${hash("sha256", certificate)}`;
const claimKey = ({ host }: Claim): string => `claim/${host}`;

function put(key: string, value: object): CatalogOperation {
  return { type: "put", key: Buffer.from(key), value: Buffer.from(JSON.stringify({ version: 1, value })) };
}

function remove(key: string): CatalogOperation {
  return { type: "delete", key: Buffer.from(key) };
}

function decode(entry: CatalogEntry | undefined): unknown {
  return entry && JSON.parse(Buffer.from(entry.value).toString()).value;
}

export class Store {
  readonly #keys: PrivateCatalog;
  readonly #signal: AbortSignal;
  readonly #fence: Fence | undefined;

  constructor({ catalog, signal }: HttpsHost, fence?: Fence) {
    this.#keys = privateCatalog(catalog, serviceName);
    this.#signal = signal;
    this.#fence = fence;
  }

  /** Undefined while the service is off. */
  async settings(consistency: Consistency): Promise<Settings | undefined> {
    return decode(await this.#get(settingsKey, consistency)) as Settings | undefined;
  }

  async variables(): Promise<Variables> {
    return (decode(await this.#get(variablesKey)) ?? {}) as Variables;
  }

  async account(settings: Settings): Promise<Account | undefined> {
    return decode(await this.#get(accountKey(settings))) as Account | undefined;
  }

  async claims(): Promise<readonly Claim[]> {
    return (await this.#list("claim")) as Claim[];
  }

  async histories(): Promise<readonly History[]> {
    return (await this.#list("history")) as History[];
  }

  async advice(): Promise<readonly Advice[]> {
    return (await this.#list("advice")) as Advice[];
  }

  enable(settings: Settings, variables: Variables, account: Account): Promise<void> {
    return this.#write([put(settingsKey, settings), put(variablesKey, variables), put(accountKey(settings), account)]);
  }

  /** Accounts, claims and histories stay, for the next `enable`. */
  disable(): Promise<void> {
    return this.#write([remove(settingsKey), remove(variablesKey)]);
  }

  putAccount(settings: Settings, account: Account): Promise<void> {
    return this.#write([put(accountKey(settings), account)]);
  }

  putHistory(history: History): Promise<void> {
    return this.#write([put(historyKey(history), history)]);
  }

  removeHistories(histories: readonly History[]): Promise<void> {
    return this.#write(histories.map((history) => remove(historyKey(history))));
  }

  putAdvice(advice: Advice): Promise<void> {
    return this.#write([put(adviceKey(advice), advice)]);
  }

  removeAdvice(advice: readonly Advice[]): Promise<void> {
    return this.#write(advice.map((one) => remove(adviceKey(one))));
  }

  /** Writes nothing if an attempt has begun or ended meanwhile. */
  async endBackOff(history: History): Promise<void> {
    const entry = await this.#get(historyKey(history));
    if (entry === undefined) return;
    await this.#write(
      [put(historyKey(history), withRetry(decode(entry) as History))],
      [{ key: entry.key, target: "modRevision", is: "=", value: entry.modRevision }],
    );
  }

  /** Unchanged claims must be the same objects in both lists. */
  replaceClaims(stored: readonly Claim[], next: readonly Claim[]): Promise<void> {
    const unchanged = new Set(stored);
    const hosts = new Set(next.map(({ host }) => host));
    return this.#write([
      ...stored.filter(({ host }) => !hosts.has(host)).map((claim) => remove(claimKey(claim))),
      ...next.filter((claim) => !unchanged.has(claim)).map((claim) => put(claimKey(claim), claim)),
    ]);
  }

  #get(key: string, consistency: Consistency = "linearizable"): Promise<CatalogEntry | undefined> {
    return this.#keys.get(Buffer.from(key), { consistency, signal: this.#signal });
  }

  /** As new as the caller's last linearizable read. */
  async #list(folder: string): Promise<readonly unknown[]> {
    const end = Buffer.from(`${folder}0`);
    const values: unknown[] = [];
    let start: Uint8Array = Buffer.from(`${folder}/`);
    for (;;) {
      const { entries, more } = await this.#keys.range({ start, end }, { consistency: "stale", signal: this.#signal });
      values.push(...entries.map(decode));
      const last = entries.at(-1);
      if (!more || last === undefined) return values;
      start = keyAfter(last.key);
    }
  }

  async #write(operations: readonly CatalogOperation[], compare: readonly Compare[] = []): Promise<void> {
    const fence = this.#fence && { fence: this.#fence };
    for (let first = 0; first < operations.length; first += maxOperations) {
      const then = operations.slice(first, first + maxOperations);
      await this.#keys.txn({ compare, then, else: [], ...fence }, { signal: this.#signal });
    }
  }
}
