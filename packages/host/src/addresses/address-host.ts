import { execFile } from "node:child_process";
import { access, constants } from "node:fs/promises";
import { FabricError } from "@revoada/fabric";
import { FloatingLinks } from "@revoada/pod-network";
import { hostOf } from "../peers/addresses.ts";
import type { ServiceContext } from "../service.ts";
import { maxWitnesses } from "./core/claim.ts";
import { routedDevice } from "./keeper-ports.ts";
import { knock } from "./knock.ts";
import type { AddressOptions } from "./options.ts";

const hookTimeoutMs = 20_000;
/** The discard service: a refusal is as good an answer as any. */
const knockPort = 9;
const recheckMs = 5_000;

/** What this machine offers to floating addresses: links, listeners, witnesses and the hook. */
export class AddressHost {
  readonly links: FloatingLinks = new FloatingLinks();
  wildcardPorts: readonly number[] = [];
  readonly #context: ServiceContext;
  readonly #options: AddressOptions;
  readonly #witnesses = new Map<string, { readonly chosen: Promise<readonly string[]>; readonly untilMs: number }>();
  /** Whether each witness answered TCP when it was first chosen. Some gateways drop it. */
  readonly #answersTcp = new Map<string, boolean>();
  #unusable: string | undefined;
  #checkAtMs = -Infinity;

  constructor(context: ServiceContext, options: AddressOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Why it can hold no address at all, although it is meant to. */
  get problem(): string | undefined {
    const { interface: named = "none" } = this.#options;
    const isDown = named !== "none" && !this.links.isUp(named);
    return this.#unusable ?? (isDown ? `the link ${named} is missing, down or without an IPv4 address` : undefined);
  }

  async refresh(): Promise<void> {
    const nowMs = this.#context.clock.monotonicMs();
    if (this.#options.interface === "none") return;
    if (nowMs >= this.#checkAtMs) {
      this.#unusable = (await FloatingLinks.whyUnusable()) ?? (await this.#hookProblem());
      this.#checkAtMs = this.#unusable === undefined ? Infinity : nowMs + recheckMs;
    }
    if (this.#unusable !== undefined) return;
    this.links.refresh();
    this.wildcardPorts = await this.links.wildcardPorts();
  }

  /** The link on which this machine can hold the address. */
  deviceOf(address: string): string | undefined {
    const device = this.#options.interface ?? this.links.deviceOf(address);
    const isUsable = device !== undefined && this.links.isUp(device);
    return isUsable && !this.links.isOwn(address) ? device : undefined;
  }

  whyNoDevice(address: string): string {
    if (this.problem !== undefined) return this.problem;
    if (this.#options.interface === "none") return "its address interface is none";
    if (this.links.isOwn(address)) return `${address} is an address of the machine itself`;
    return `no link is in the subnet of ${address}`;
  }

  /** The named witness or the gateway while it answers, else the voters on the segment. */
  witnesses(device: string, setting: string): Promise<readonly string[]> {
    const [key, nowMs] = [`${device} ${setting}`, this.#context.clock.monotonicMs()];
    const known = this.#witnesses.get(key);
    if (known !== undefined && nowMs < known.untilMs) return known.chosen;
    const chosen = this.#choose(device, setting);
    this.#witnesses.set(key, { chosen, untilMs: nowMs + recheckMs });
    return chosen;
  }

  async isRoutedBy(witnesses: readonly string[], localAddress: string): Promise<boolean> {
    const hosts = witnesses.filter((host) => this.#answersTcp.get(host));
    return (await Promise.all(hosts.map((host) => knock({ host, port: knockPort, localAddress })))).every(Boolean);
  }

  /** Rejects with `ADDRESS_HOOK_FAILED`. */
  async runHook(...words: readonly [verb: string, address: string, device: string]): Promise<void> {
    const { hook } = this.#options;
    if (hook === undefined) return;
    const env = { ...process.env, REVOADA_NODE: this.#context.node.name };
    await new Promise<void>((resolve, reject) => {
      execFile(hook, words, { env, timeout: hookTimeoutMs, killSignal: "SIGKILL" }, (error, _, stderr) => {
        if (error === null) return resolve();
        const reason = error.killed
          ? `it took more than ${hookTimeoutMs / 1000} s`
          : stderr.trim().slice(-200) || `status ${error.code}`;
        reject(new FabricError("ADDRESS_HOOK_FAILED", `${hook} ${words.join(" ")} failed: ${reason}`));
      }).stdin?.end();
    });
  }

  async #answers(host: string, device: string): Promise<boolean> {
    const ask = (): Promise<boolean> => this.links.reaches(host, device).catch(() => false);
    if (!(await ask()) && !(await ask())) return false;
    if (!this.#answersTcp.has(host)) this.#answersTcp.set(host, (await knock({ host, port: knockPort })) !== undefined);
    return true;
  }

  async #hookProblem(): Promise<string | undefined> {
    const { hook } = this.#options;
    return (
      hook &&
      access(hook, constants.X_OK).then(
        () => undefined,
        () => `the hook ${hook} is missing or not executable`,
      )
    );
  }

  async #choose(device: string, setting: string): Promise<readonly string[]> {
    if (setting === "none" || device === routedDevice) return [];
    const { nodes } = this.#context;
    const members = nodes.list().map((one) => ({ ...one, hosts: one.addresses.map(hostOf) }));
    const named = setting === "auto" ? await this.links.gatewayOf(device).catch(() => undefined) : setting;
    // A node that is its own witness could never be replaced.
    if (named !== undefined && !this.links.isOwn(named) && (await this.#answers(named, device))) return [named];
    const voters = members
      .filter(({ id, isAlive }) => isAlive && nodes.formation().nodes.get(id)?.replica === "voter")
      .flatMap(({ hosts }) => hosts.find((host) => this.links.deviceOf(host) === device) ?? []);
    return voters.length > 1 ? voters.slice(0, maxWitnesses) : [];
  }
}
