import { createPublicKey, sign, type X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import type { Machine } from "@revoada/harness/machines";

export const pebblePrograms = ["lego", "pebble", "pebble-challtestsrv", "openssl", "curl"];

export const externalAccount = { id: "customer", key: Buffer.alloc(32, "test").toString("base64url") };

const letsEncrypt = "acme-v02.api.letsencrypt.org";

interface PebbleOptions {
  /** Of its certificates. Default: 90 days. */
  readonly lifetimeSeconds?: number;
  readonly requiresExternalAccount?: boolean;
}

/** An ACME authority and its name server, on a machine without a route out. They end with it. */
export class Pebble {
  /** For `revoada https enable`. */
  readonly flags: readonly string[];
  /** Further flags, for DNS-01. */
  readonly dnsFlags: readonly string[];
  readonly variablesFile: string;
  /** The CA of the certificates that it issues. */
  readonly rootFile: string;
  /** The certificate of its own API. */
  readonly apiFile: string;
  readonly #machine: Machine;
  readonly #address: string;

  /** It listens on `address`, and resolves every name to `target`. */
  static async start(machine: Machine, address: string, target: string, options?: PebbleOptions): Promise<Pebble> {
    const pebble = new Pebble(machine, address);
    await pebble.#prepare(target);
    await pebble.serve(options);
    return pebble;
  }

  /** For machines that trust {@link apiFile} and have `address` as their name server. Other names resolve only after {@link addRecord}. */
  static async startAsLetsEncrypt(machine: Machine, address: string): Promise<Pebble> {
    const pebble = new Pebble(machine, address);
    await pebble.#prepare("", [8053, 53]);
    await pebble.serve();
    await pebble.addRecord(letsEncrypt, address);
    // Its directory has another path than theirs, so a file server has a copy.
    const site = pebble.#file("site");
    await pebble.#curl("--create-dirs", "-o", join(site, "directory"), `https://${address}:14000/dir`);
    const server = `openssl s_server -WWW -accept ${address}:443 -cert ${pebble.apiFile} -key ${pebble.#file("tls.key")}`;
    await machine.startService("pebble-directory", ["env", "--chdir", site, ...server.split(" ")]);
    await pebble.#curl(`https://${address}/directory`);
    return pebble;
  }

  private constructor(machine: Machine, address: string) {
    this.#machine = machine;
    this.#address = address;
    this.rootFile = this.#file("root.pem");
    this.apiFile = this.#file("tls.pem");
    this.variablesFile = this.#file("env");
    this.flags = [
      `--server=https://${address}:14000/dir`,
      `--ca-file=${this.apiFile}`,
      `--resolver=${address}:8053`,
      "--email=owner@example.org",
      "--accept-terms",
    ];
    // Its name server has no NS records.
    this.dnsFlags = ["--dns=exec", `--variables-file=${this.variablesFile}`, "--skip-propagation-check"];
  }

  get log(): string {
    return readFileSync(this.#file("log"), "utf8");
  }

  /** Starts the authority, with a new CA and no accounts. */
  async serve({ lifetimeSeconds = 90 * 86_400, requiresExternalAccount = false }: PebbleOptions = {}): Promise<void> {
    const pebble = {
      listenAddress: `${this.#address}:14000`,
      managementListenAddress: `${this.#address}:15000`,
      certificate: this.apiFile,
      privateKey: this.#file("tls.key"),
      httpPort: 80,
      tlsPort: 443,
      certificateValidityPeriod: lifetimeSeconds,
      externalAccountBindingRequired: requiresExternalAccount,
      externalAccountMACKeys: { [externalAccount.id]: externalAccount.key },
    };
    writeFileSync(this.#file("json"), JSON.stringify({ pebble }));
    // No random delays or refusals, and every order is validated.
    const variables = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"];
    const command = ["pebble", "-config", this.#file("json"), "-dnsserver", `${this.#address}:8053`];
    await this.#machine.startService("pebble", ["env", ...variables, ...command]);
    await this.#curl("-o", this.rootFile, `https://${pebble.managementListenAddress}/roots/0`);
    await this.#curl(`https://${pebble.listenAddress}/dir`);
  }

  stop(): Promise<void> {
    return this.#machine.signalService("pebble", "KILL");
  }

  /** Changes the address of every name. With an empty one, they do not resolve. */
  async resolveTo(ip: string): Promise<void> {
    await this.#curl("-d", JSON.stringify({ ip }), `http://${this.#address}:8055/set-default-ipv4`);
  }

  async addRecord(host: string, ip: string): Promise<void> {
    await this.#curl("-d", JSON.stringify({ host, addresses: [ip] }), `http://${this.#address}:8055/add-a`);
  }

  /** As the holder of its key, which is of P-256 (RFC 8555, section 7.6). */
  async revoke({ raw }: X509Certificate, key: string): Promise<void> {
    const origin = `https://${this.#address}:14000`;
    const url = `${origin}/revoke-cert`;
    const nonce = /replay-nonce: (\S+)/i.exec(await this.#curl("-I", `${origin}/nonce-plz`))?.[1];
    const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
    const header = encode({ alg: "ES256", jwk: createPublicKey(key).export({ format: "jwk" }), nonce, url });
    const payload = encode({ certificate: raw.toString("base64url") });
    const signature = sign("sha256", Buffer.from(`${header}.${payload}`), { key, dsaEncoding: "ieee-p1363" });
    const body = JSON.stringify({ protected: header, payload, signature: signature.toString("base64url") });
    await this.#curl("-H", "content-type: application/jose+json", "-d", body, url);
  }

  async #prepare(target: string, dnsPorts: readonly number[] = [8053]): Promise<void> {
    const address = this.#address;
    await this.#machine.run(
      ..."openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble".split(" "),
      ...["-addext", `subjectAltName=IP:${address},DNS:${letsEncrypt}`],
      ...["-keyout", this.#file("tls.key"), "-out", this.apiFile],
    );
    const provider = `#!/bin/sh
      [ "$1" = present ] && verb=set || verb=clear
      exec curl -fsS -d '{"host":"'"$2"'","value":"'"$3"'"}' http://${address}:8055/$verb-txt`;
    writeFileSync(this.#file("sh"), provider, { mode: 0o755 });
    writeFileSync(
      this.variablesFile,
      `EXEC_PATH=${this.#file("sh")}\nEXEC_POLLING_INTERVAL=1\nEXEC_SEQUENCE_INTERVAL=1\n`,
    );
    const nameServers = dnsPorts.map((port) => `${address}:${port}`).join();
    const flags = `-dns01=${nameServers} -management=${address}:8055 -defaultIPv6= -http01= -https01= -tlsalpn01=`;
    await this.#machine.startService("pebble-dns", ["pebble-challtestsrv", ...flags.split(" ")]);
    await this.resolveTo(target);
  }

  #curl(...words: readonly string[]): Promise<string> {
    const run = () => this.#machine.run("curl", "-fsS", "--cacert", this.apiFile, ...words);
    return eventually(run);
  }

  #file(ending: string): string {
    return join(this.#machine.directory, `pebble.${ending}`);
  }
}
