import { ignore, messageOf } from "@revoada/utils";
import { chooseWireGuard, forgetChoice, hasChosenWireGuard } from "./chosen-mode.ts";
import { run, succeeds } from "./command.ts";
import { hasTestedKey, hasTunnel, isTunnelled, type NetworkNode, type RoutingMode } from "./core/nodes.ts";
import { peersToTest, strandedFlows, whyUnencrypted } from "./core/switching.ts";
import type { Topology } from "./links.ts";
import type { WireGuardOptions } from "./wireguard-keys.ts";
import type { WireGuardLink } from "./wireguard-link.ts";
import { whyNoWireGuard } from "./wireguard-support.ts";

/** A handshake takes a moment, or 5 s if its first packet is lost. After this many passes, only the periodic check looks for it. */
const quickTests = 15;

export interface EncryptionOptions {
  readonly node: { readonly name: string; readonly address: string };
  readonly directory: string;
  readonly mode: RoutingMode;
  readonly wireGuard?: WireGuardOptions | undefined;
  readonly shouldEncrypt?: ((modes: ReadonlyMap<string, string>, canEncrypt: boolean) => boolean) | undefined;
}

/** The nodes of the pod network, as one of them sees them. */
export interface Neighbourhood {
  /** Undefined until the node has claimed a range. */
  readonly self: NetworkNode | undefined;
  readonly others: readonly NetworkNode[];
  readonly deadNodes: ReadonlySet<string>;
  /** False while the cluster takes no writes. Each step of a switch needs one, and the rules would wait for it. */
  readonly canWrite: boolean;
}

/** Decides whether a node encrypts, takes it through the steps of `core/switching.ts`, and keeps its WireGuard link. */
export class Encryption implements Disposable {
  /** True under the mode `wireguard`, be it that of the options or one that this node has chosen. */
  isRequired = false;
  /** Undefined on a node that publishes no key. */
  link: WireGuardLink | undefined;
  isKeyTested = false;
  /** Why the last attempt to set up the link has failed. */
  linkFault: string | undefined;
  readonly #options: EncryptionOptions;
  readonly #isAutomatic: boolean;
  readonly #isNew: boolean;
  #hasStarted = false;
  #support: { readonly whyNone: string | undefined; isStale: boolean } | undefined;
  /** The peers whose handshake the test of the key waits for. */
  #awaited: readonly string[] = [];
  #quickTestsLeft = quickTests;
  #tunnelled: ReadonlySet<string> = new Set();

  /** `isNew` is true if the node has never had a pod network. */
  constructor(options: EncryptionOptions, isNew: boolean) {
    this.#options = options;
    this.#isAutomatic = options.mode === "auto" && options.shouldEncrypt !== undefined;
    this.#isNew = isNew;
  }

  /** True while another pass should follow soon. */
  get isTesting(): boolean {
    return this.link !== undefined && !this.isKeyTested && this.#quickTestsLeft > 0;
  }

  /** Takes the next step, if one is due. */
  async advance(neighbourhood: Neighbourhood): Promise<void> {
    const { mode, directory } = this.#options;
    if (!this.#hasStarted) {
      if (!this.#isAutomatic) await forgetChoice(directory);
      this.isRequired = mode === "wireguard" || hasChosenWireGuard(directory);
      this.isKeyTested = neighbourhood.self !== undefined && hasTestedKey(neighbourhood.self);
    }
    if (this.#isAutomatic && !this.isRequired && (neighbourhood.canWrite || !this.#hasStarted))
      await this.#choose(neighbourhood);
    if (this.isRequired) await this.#loadLink();
    this.isKeyTested ||= this.isRequired;
    this.#hasStarted = true;
  }

  /** Creates or repairs the link. Its failure rejects only if pods depend on it. */
  async connect(topology: Topology): Promise<void> {
    const { self, peers } = topology;
    try {
      await this.link?.sync({ ...topology, peers: this.link.keys.verified(peers.filter(hasTunnel)) });
      this.linkFault = undefined;
    } catch (error) {
      this.linkFault = messageOf(error);
      if (this.isRequired || peers.some((peer) => isTunnelled(self, peer))) throw error;
    }
  }

  /** Call it once the routes are installed. The clients of such flows then get a reset or a new translation, and do not wait for a timeout. */
  async forgetStrandedFlows({ self, peers, range }: Topology): Promise<void> {
    const tunnelled = peers.filter((peer) => isTunnelled(self, peer));
    const moved = tunnelled.filter(({ name }) => !this.#tunnelled.has(name));
    this.#tunnelled = new Set(tunnelled.map(({ name }) => name));
    if (moved.length === 0) return;
    const listing = await run("conntrack -L -f ipv4").catch(ignore("conntrack is optional", ""));
    for (const filter of strandedFlows(listing, moved, range)) await succeeds(`conntrack -D ${filter}`);
  }

  /** The peers to which a node without a mode in its settings sends in clear, with the reason for each. */
  unencrypted(self: NetworkNode, peers: readonly NetworkNode[]): ReadonlyMap<string, string> {
    const plain = this.#isAutomatic ? peers.filter((peer) => !isTunnelled(self, peer)) : [];
    const own = this.#support?.whyNone ?? this.linkFault;
    return new Map(plain.map((peer) => [peer.name, own ?? whyUnencrypted(peer, this.#awaited)]));
  }

  /** Notices handshakes, and programs that have been installed. */
  async recheck(): Promise<void> {
    if (this.#support?.whyNone !== undefined) this.#support.isStale = true;
    await this.link?.checkSessions();
  }

  [Symbol.dispose](): void {
    this.link?.[Symbol.dispose]();
  }

  async #choose(neighbourhood: Neighbourhood): Promise<void> {
    const { node, directory, shouldEncrypt } = this.#options;
    const { self, others } = neighbourhood;
    if (this.#support?.isStale !== false)
      this.#support = { whyNone: await whyNoWireGuard(node.address), isStale: false };
    const canEncrypt = this.#support.whyNone === undefined;
    const nodes = self === undefined ? others : [self, ...others];
    if (this.#isNew && shouldEncrypt?.(new Map(nodes.map(({ name, mode }) => [name, mode])), canEncrypt) === true) {
      await chooseWireGuard(directory);
      this.isRequired = true;
    } else if (!canEncrypt) this.isKeyTested = false;
    else {
      const link = await this.#loadLink();
      if (link !== undefined && !this.isKeyTested) await this.#testKey(link, neighbourhood);
      if (self !== undefined && nodes.every(hasTestedKey))
        this.isRequired = await chooseWireGuard(directory).then(
          () => true,
          ignore("the traffic is encrypted already, and the next pass tries again", false),
        );
    }
  }

  async #testKey(link: WireGuardLink, { others, deadNodes }: Neighbourhood): Promise<void> {
    if (this.#quickTestsLeft > 0) {
      this.#quickTestsLeft -= 1;
      await link.readSessions();
    }
    const awaited = peersToTest(others, deadNodes).flatMap((peer) => (link.hasSession(peer) ? [] : peer.name));
    if (awaited.some((name) => !this.#awaited.includes(name))) this.#quickTestsLeft = quickTests;
    this.#awaited = awaited;
    this.isKeyTested = link.implementation !== undefined && this.linkFault === undefined && awaited.length === 0;
  }

  async #loadLink(): Promise<WireGuardLink | undefined> {
    const { wireGuard } = this.#options;
    return wireGuard && (this.link ??= new (await import("./wireguard-link.ts")).WireGuardLink(wireGuard));
  }
}
