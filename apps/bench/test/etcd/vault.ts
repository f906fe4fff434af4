import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { closely, stablePort, until } from "@revoada/harness";
import type { Servers } from "../../src/etcd/servers.ts";
import { startOrDispose } from "../../src/leftovers.ts";
import { Background } from "./programs.ts";

/** An unsealed Vault that stores in the etcd API, with the versioned engine at `kv/`. */
export class Vault extends Background {
  readonly #address: string;
  #token = "";

  private constructor(directory: string, address: string, servers: Servers) {
    const { members, tls } = servers;
    const etcd = {
      address: members.map((member) => servers.urlOf(member)).join(","),
      etcd_api: "v3",
      request_timeout: "30s",
      tls_ca_file: tls?.ca,
      tls_cert_file: tls?.cert,
      tls_key_file: tls?.key,
    };
    const listener = { tcp: { address, tls_disable: true } };
    const file = join(directory, "vault.json");
    // Without the cache, each read reaches the store.
    writeFileSync(file, JSON.stringify({ storage: { etcd }, listener, disable_mlock: true, disable_cache: true }));
    super("vault", ["server", `-config=${file}`], { env: { PATH: process.env["PATH"], HOME: directory } });
    this.#address = address;
  }

  static async start(directory: string, servers: Servers): Promise<Vault> {
    return startOrDispose(new Vault(directory, `127.0.0.1:${await stablePort()}`, servers), async (vault) => {
      await until("Vault's listener", () => vault.call("sys/init"), closely(60_000));
      const created = await vault.call("sys/init", { secret_shares: 1, secret_threshold: 1 });
      const { keys, root_token } = created as { keys: string[]; root_token: string };
      vault.#token = root_token;
      await vault.call("sys/unseal", { key: keys[0] });
      await vault.call("sys/mounts/kv", { type: "kv", options: { version: "2" } });
      await until("the versioned engine", () => vault.call("kv/config"), closely(60_000));
    });
  }

  /** Posts `body`, or reads without one. */
  async call(path: string, body?: object): Promise<unknown> {
    const response = await fetch(`http://${this.#address}/v1/${path}`, {
      headers: { "X-Vault-Token": this.#token },
      signal: AbortSignal.timeout(60_000),
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Vault answered ${response.status} to ${path}: ${text}`);
    return JSON.parse(text || "{}");
  }
}
