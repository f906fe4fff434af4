import { execFile } from "node:child_process";
import { access, constants } from "node:fs/promises";
import { FabricError } from "@revoada/fabric";
import { FloatingLinks } from "@revoada/pod-network";
import { hostOf, ignore } from "@revoada/utils";
import { ownInterfaces } from "@revoada/utils/node";
import type { AddressOffer } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import { maxWitnesses } from "./core/claim.ts";
import { linksKey, unrouted } from "./core/offers.ts";
import { routedDevice } from "./keeper-ports.ts";
import { knock } from "./knock.ts";
import { checkLink, type LinkState, wholeLink } from "./link-check.ts";
import type { AddressOptions } from "./options.ts";

const hookTimeoutMs = 20_000;
/** The discard service: a refusal is as good an answer as any. */
const knockPort = 9;
const recheckMs = 5_000;
const gatewayMs = 30_000;

interface Gateway {
  readonly host: string | undefined;
  /** The machine's address on the link when the route was read. */
  readonly own: string | undefined;
  readonly untilMs: number;
}

/** What this machine offers to floating addresses: links, listeners, witnesses and the hook. */
export class AddressHost {
  readonly links: FloatingLinks = new FloatingLinks();
  wildcardPorts: readonly number[] = [];
  readonly #context: PodHostNeeds;
  readonly #options: AddressOptions;
  readonly #witnesses = new Map<string, { readonly chosen: Promise<readonly string[]>; readonly untilMs: number }>();
  /** Whether each witness answered TCP when it was first chosen. Some gateways drop it. */
  readonly #answersTcp = new Map<string, boolean>();
  readonly #gateways = new Map<string, Gateway>();
  /** By floating address. */
  #linkStates: ReadonlyMap<string, LinkState> = new Map();
  #unrouted: ReadonlySet<string> = new Set();
  #unusable: string | undefined;
  #checkAtMs = -Infinity;

  constructor(context: PodHostNeeds, options: AddressOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Why it can hold no address at all, although it is meant to. */
  get problem(): string | undefined {
    const { interface: named = "none" } = this.#options;
    if (this.#unusable !== undefined || named === "none") return this.#unusable;
    if (!this.links.isUp(named)) return `the link ${named} is missing, down or without an IPv4 address`;
    return this.#isUsable(named) ? undefined : `the link ${named} has no ARP: name lo, with an address hook`;
  }

  /** As of the last {@link refresh}. */
  offer(): AddressOffer {
    const { interface: named } = this.#options;
    if (named === "none" || this.#unusable !== undefined) return { holds: "none", subnets: [] };
    if (this.problem !== undefined) return { holds: "subnets", subnets: [] };
    return { holds: named === undefined ? "subnets" : "any", subnets: this.links.subnets() };
  }

  /** `apiPorts`: those to look for among the listeners. */
  async refresh(apiPorts: readonly number[] = []): Promise<void> {
    const nowMs = this.#context.clock.monotonicMs();
    if (this.#options.interface === "none") return;
    if (nowMs >= this.#checkAtMs) {
      this.#unusable = (await FloatingLinks.whyUnusable()) ?? (await this.#hookProblem());
      this.#checkAtMs = this.#unusable === undefined ? Infinity : nowMs + recheckMs;
    }
    if (this.#unusable !== undefined) return;
    this.links.refresh();
    this.wildcardPorts = await this.links.wildcardPorts(apiPorts);
  }

  /** The link on which this machine can hold the address. */
  deviceOf(address: string): string | undefined {
    const device = this.#options.interface ?? this.links.deviceOf(address);
    return device !== undefined && this.#isUsable(device) && !this.links.isOwn(address) ? device : undefined;
  }

  whyNoDevice(address: string): string {
    if (this.problem !== undefined) return this.problem;
    if (this.#options.interface === "none") return "its address interface is none";
    if (this.links.isOwn(address)) return `${address} is an address of the machine itself`;
    return `no link is in the subnet of ${address}, or that link is down`;
  }

  /** Why it can hold none of a pool. A node without a network does not know which of them are in use. */
  whyNone(pool: readonly string[]): string | undefined {
    const [first] = pool;
    return first === undefined || pool.some((one) => this.deviceOf(one)) ? this.problem : this.whyNoDevice(first);
  }

  /** The machine's own address on a link. */
  addressOn(device: string): string | undefined {
    return ownInterfaces().find(({ address }) => this.links.deviceOf(address) === device)?.address;
  }

  /** As of the last {@link checkLinks}. */
  linkStateOf(address: string): LinkState {
    return this.#linkStates.get(address) ?? wholeLink;
  }

  /** Asks the witness and the other nodes on the link of each address. */
  async checkLinks(addresses: readonly string[], setting: string): Promise<void> {
    const states = new Map<string, LinkState>();
    const checks = [...Map.groupBy(addresses, (one) => this.deviceOf(one))].map(async ([device, onLink]) => {
      if (device === undefined || device === routedDevice) return;
      const state = await this.#checkLink(device, await this.#witnessOn(device, setting));
      for (const address of onLink) states.set(address, state);
    });
    await Promise.all(checks);
    this.#linkStates = states;
  }

  /** As of the last {@link checkRoutes}. */
  whyUnrouted(address: string): string | undefined {
    return this.#unrouted.has(address) ? `${address} ${unrouted}` : undefined;
  }

  /** A named link takes any address, also one that the network does not deliver there. */
  async checkRoutes(held: readonly string[], setting: string): Promise<void> {
    const found = new Set<string>();
    const checks = held.map(async (address) => {
      const device = this.deviceOf(address);
      if (device === undefined || device === routedDevice || this.links.deviceOf(address) === device) return;
      const witness = await this.#witnessOn(device, setting);
      if (witness !== undefined && !(await this.isRoutedBy([witness], address))) found.add(address);
    });
    await Promise.all(checks);
    this.#unrouted = found;
  }

  /** The named witness or the gateway while it answers, else the voters on the segment. */
  witnesses(device: string, setting: string): Promise<readonly string[]> {
    const key = `${device} ${setting}`;
    const nowMs = this.#context.clock.monotonicMs();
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

  /** The MAC address of the address's link, unless the witness answers TCP or the voters are the witnesses. Those show a cut by themselves. */
  noticeMac([witness, ...others]: readonly string[], address: string): string | undefined {
    const device = this.deviceOf(address);
    const answersOnlyArp = witness !== undefined && others.length === 0 && this.#answersTcp.get(witness) !== true;
    return answersOnlyArp && device !== undefined ? this.links.macOf(device) : undefined;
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

  #isUsable(device: string): boolean {
    return device === routedDevice ? this.links.isUp(device) : this.links.hasArp(device);
  }

  #checkLink(device: string, witness: string | undefined): Promise<LinkState> {
    const { nodes, node } = this.#context;
    const localAddress = this.addressOn(device);
    return checkLink({
      device,
      witness,
      peers: nodes
        .list()
        .filter(({ id, isAlive }) => isAlive && id !== node.id)
        .flatMap(
          ({ facts }) =>
            facts
              .get(linksKey)
              ?.split(" ")
              .find((host) => this.links.deviceOf(host) === device) ?? [],
        ),
      witnessAnswersIp: async () =>
        witness !== undefined && localAddress !== undefined && this.#answersTcp.get(witness) === true
          ? this.isRoutedBy([witness], localAddress)
          : undefined,
      answersArp: (host) => (host === witness ? this.#answers(host, device) : this.#answersArp(host, device)),
    });
  }

  /** The named witness or the gateway, whether or not it answers. */
  async #witnessOn(device: string, setting: string): Promise<string | undefined> {
    if (setting === "none") return undefined;
    const host = setting === "auto" ? await this.#gatewayOf(device) : setting;
    // A node that is its own witness could never be replaced.
    if (host === undefined || this.links.isOwn(host)) return undefined;
    // A pool may span two networks, and the witness is on one of them.
    const isElsewhere = this.addressOn(device) !== undefined && (this.links.deviceOf(host) ?? device) !== device;
    return isElsewhere ? undefined : host;
  }

  async #gatewayOf(device: string): Promise<string | undefined> {
    const nowMs = this.#context.clock.monotonicMs();
    const own = this.addressOn(device);
    const known = this.#gateways.get(device);
    // A new address may come with a new router.
    if (known !== undefined && known.own === own && nowMs < known.untilMs) return known.host;
    const host = await this.links.gatewayOf(device).catch(ignore("it is asked again soon"));
    // A route may come a moment after its link.
    this.#gateways.set(device, { host, own, untilMs: nowMs + (host === undefined ? recheckMs : gatewayMs) });
    return host;
  }

  #answersArp(host: string, device: string): Promise<boolean> {
    return this.links.reaches(host, device).catch(ignore("a failed probe is no answer", false));
  }

  async #answers(host: string, device: string): Promise<boolean> {
    if (!(await this.#answersArp(host, device)) && !(await this.#answersArp(host, device))) return false;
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
    const named = await this.#witnessOn(device, setting);
    if (named !== undefined && (await this.#answers(named, device))) return [named];
    const voters = members
      .filter(({ id, isAlive }) => isAlive && nodes.formation().nodes.get(id)?.replica === "voter")
      .flatMap(({ hosts }) => hosts.find((host) => this.links.deviceOf(host) === device) ?? []);
    return voters.length > 1 ? voters.slice(0, maxWitnesses) : [];
  }
}
