import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { minuteMs } from "../core/history.ts";
import { HttpsError } from "../errors.ts";
import { type HttpsHost, workDirectory } from "../host.ts";
import type { KeyPair } from "../objects/secret.ts";
import type { Settings, Variables } from "../settings.ts";
import { type Account, AccountFiles } from "./account-files.ts";
import { bindingFlags, type Dialect, dialectOf, majorOf, runCommand, variablesFor } from "./flags.ts";
import { endedBeforeValidation, failureOf, isStalled, lacksProvider } from "./output.ts";
import { type Exit, findLego, type Program, runLego } from "./program.ts";

const releases = "https://github.com/go-acme/lego/releases";
const registerTimeoutMs = 90_000;
const httpTimeoutMs = 5 * minuteMs;
/** Some providers take most of an hour to publish a record. */
const dnsTimeoutMs = 65 * minuteMs;
const absentRequest = "absent.csr";

export type LegoHost = Pick<HttpsHost, "directory" | "clock" | "signal"> & { readonly node: { readonly name: string } };

export function missingLego({ node }: LegoHost): string {
  return `lego is not installed on ${node.name}. Run there: apt install lego`;
}

function askProgram(host: LegoHost, program: Program, directory: string, words: readonly string[]): Promise<Exit> {
  return runLego(program, words, { ...host, directory, variables: {}, timeoutMs: minuteMs });
}

async function readDialect(host: LegoHost, program: Program, directory: string): Promise<Dialect> {
  const { code, output } = await askProgram(host, program, directory, ["--help"]);
  if (code !== 0)
    throw new HttpsError(
      "HTTPS_FAILED",
      `${program.path} --help fails on ${host.node.name}. Get lego from ${releases}`,
    );
  if (majorOf(output) === 5) return dialectOf(output);
  return dialectOf(output, (await askProgram(host, program, directory, ["renew", "--help"])).output);
}

/** lego 4 makes the first name the common name, which has at most 64 characters. */
function shortestFirst(names: readonly string[]): readonly string[] {
  return names.toSorted((one, other) => one.length - other.length);
}

interface Parts {
  readonly host: LegoHost;
  readonly settings: Settings;
  readonly variables: Variables;
  readonly program: Program;
  readonly dialect: Dialect;
}

/** Runs lego in a private folder, which is removed afterwards. Calls reject with `HTTPS_NO_LEGO` if this machine's lego cannot do the work. */
export class LegoSession implements AsyncDisposable {
  /** Also the web root of HTTP-01. */
  readonly directory: string;
  readonly #parts: Parts;
  readonly #account: AccountFiles;

  static async open(host: LegoHost, settings: Settings, variables: Variables): Promise<LegoSession> {
    const program = await findLego();
    if (program === undefined) throw new HttpsError("HTTPS_NO_LEGO", missingLego(host));
    const parent = resolve(workDirectory(host));
    await mkdir(parent, { recursive: true, mode: 0o700 });
    const directory = await mkdtemp(join(parent, "lego-"));
    try {
      const dialect = await readDialect(host, program, directory);
      return new LegoSession(directory, { host, settings, variables, program, dialect });
    } catch (error) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  private constructor(directory: string, parts: Parts) {
    this.directory = directory;
    this.#parts = parts;
    this.#account = new AccountFiles(directory, parts.dialect.major, parts.settings);
  }

  get hasAri(): boolean {
    return this.#parts.dialect.renewalFlags !== undefined;
  }

  /**
   * Checks the server, the provider and its variables, and registers an account unless one is given. Orders nothing.
   *
   * lego 4 has no command for that, but `run` does all of it before it opens the signing request.
   */
  async register(known: Account | undefined): Promise<Account> {
    const { variables, host } = this.#parts;
    const exit = await this.#run(known, [`--csr=${absentRequest}`], registerTimeoutMs);
    const account = await this.#account.read();
    if (account !== undefined && exit.output.includes(`open ${absentRequest}`)) return account;
    throw new HttpsError("HTTPS_FAILED", failureOf(exit, variables, host.clock.wallMs()).message);
  }

  order(account: Account, names: readonly string[]): Promise<KeyPair | Exit> {
    return this.#obtain(account, names);
  }

  /**
   * Orders the replacement of `chain`, which has the same names (RFC 9773, section 5).
   *
   * Undefined if a plain order is needed: lego lacks ARI, or the authority has refused, as it does for another account's certificate.
   */
  async renew(account: Account, names: readonly string[], chain: string): Promise<KeyPair | Exit | undefined> {
    const { dialect, variables } = this.#parts;
    if (dialect.renewalFlags === undefined) return undefined;
    const folder = join(this.directory, "certificates");
    await mkdir(folder, { recursive: true });
    // lego 4 reads the file of the first name, whatever `--filename` says.
    const name = dialect.major === 4 ? shortestFirst(names)[0]?.replace("*", "_") : "result";
    await writeFile(join(folder, `${name}.crt`), chain);
    // lego 5 replaces only a certificate of the same profile.
    const resource = { id: name, domains: names, profile: variables["LEGO_PROFILE"] };
    await writeFile(join(folder, `${name}.json`), JSON.stringify(resource));
    const result = await this.#obtain(account, names, dialect.renewalFlags);
    if (!("output" in result)) return result;
    await rm(folder, { recursive: true });
    return endedBeforeValidation(result) ? undefined : result;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return rm(this.directory, { recursive: true, force: true });
  }

  async #obtain(account: Account, names: readonly string[], renewal?: readonly string[]): Promise<KeyPair | Exit> {
    const flags = shortestFirst(names).map((name) => `--domains=${name}`);
    const timeoutMs = this.#parts.settings.dns === undefined ? httpTimeoutMs : dnsTimeoutMs;
    const exit = await this.#run(account, flags, timeoutMs, renewal);
    if (exit.code !== 0) return exit;
    const read = (name: string): Promise<string> => readFile(join(this.directory, "certificates", name), "ascii");
    return { chain: await read("result.crt"), key: await read("result.key") };
  }

  async #run(
    account: Account | undefined,
    flags: readonly string[],
    timeoutMs: number,
    renewal?: readonly string[],
  ): Promise<Exit> {
    const { host, settings, program, dialect } = this.#parts;
    const { directory } = this;
    await rm(join(directory, "accounts"), { recursive: true, force: true });
    if (account !== undefined) await this.#account.write(account);
    const variables = variablesFor(dialect, this.#parts.variables);
    if (settings.ca !== undefined) {
      await writeFile(join(directory, "ca.pem"), settings.ca);
      variables["LEGO_CA_CERTIFICATES"] = "ca.pem";
    }
    const binding = bindingFlags(dialect, variables, account !== undefined);
    const command = runCommand(dialect, settings, directory, [...flags, ...binding], renewal);
    const exit = await runLego(program, command, { ...host, directory, variables, timeoutMs, isStalled });
    if (!lacksProvider(exit)) return exit;
    throw new HttpsError("HTTPS_NO_LEGO", await this.#missingProvider());
  }

  async #missingProvider(): Promise<string> {
    const { host, settings, program } = this.#parts;
    const lego = `${program.path} on ${host.node.name}`;
    const remedy = `put a build from ${releases} into /usr/local/bin`;
    const { code } = await askProgram(host, program, this.directory, ["dnshelp", "-c", `${settings.dns}`]);
    return code === 0
      ? `${lego} lists the DNS provider ${settings.dns}, but was built without it, as in Debian 12 and 13; ${remedy}`
      : `${lego} has no DNS provider ${settings.dns}. Check the name. Debian's builds lack some, such as cloudflare: ${remedy}`;
  }
}
