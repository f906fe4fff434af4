import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { networkInterfaces } from "node:os";
import type { PeerInfo, Startable } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { isPrivate } from "@libp2p/utils";
import { CODE_P2P, type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import type { Clock, Logger } from "@revoada/fabric";
import dns, { type Answer, type Packet } from "dns-packet";
import type { MdnsOptions } from "./options.ts";

const group = "224.0.0.251";
const addressPrefix = "dnsaddr=";
const firstPauseMs = 1_000;
const ttlSeconds = 120;
/** RFC 6762, section 17. The time to decode nested pointers grows with the square of the size. */
const maxPacketBytes = 9_000;
/** RFC 6762, section 6: a flood of queries must not become a flood of answers. */
const answerPauseMs = 1_000;

/** What mDNS needs of libp2p. */
export interface LanComponents {
  readonly addressManager: { getAddresses(): Multiaddr[] };
}

export interface LanOptions extends MdnsOptions {
  readonly serviceTag: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onPeer: (peer: PeerInfo) => void;
}

/** The first IPv4 address of each link: a socket joins a group once per link. */
function linkAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap(
    (all = []) => all.find(({ family }) => family === "IPv4")?.address ?? [],
  );
}

/**
 * Speaks libp2p's mDNS (specs/discovery/mdns.md). `@libp2p/mdns` cannot be told a link, so it sends nothing without a default route, or into a VPN that has
 * that route.
 *
 * It runs outside of libp2p's peer discovery, which would store and dial every peer that any host on the LAN announces. `onPeer` decides instead.
 */
export class Lan implements Startable {
  readonly #components: LanComponents;
  readonly #options: LanOptions;
  readonly #port: number;
  readonly #name: string;
  readonly #joined = new Set<string>();
  #socket: Socket | undefined;
  #isFailing = false;
  #cancel = (): void => {};
  /** Set during the pause after an answer. */
  #pause: { isAsked: boolean; readonly cancel: () => void } | undefined;

  constructor(components: LanComponents, options: LanOptions) {
    this.#components = components;
    this.#options = options;
    this.#port = options.port ?? 5353;
    this.#name = `${randomBytes(16).toString("hex")}.${options.serviceTag}`;
  }

  start(): void {}

  /** libp2p listens by now, so the first answer has its addresses. */
  afterStart(): void {
    void this.#search(firstPauseMs);
  }

  stop(): void {
    this.#cancel();
    this.#pause?.cancel();
    this.#pause = undefined;
    this.#socket?.close();
    this.#socket = undefined;
  }

  /** The pause doubles, as in RFC 6762, section 5.2. A port that is taken and a link that is down are tried again each time. */
  async #search(pauseMs: number): Promise<void> {
    const { serviceTag, clock, intervalMs = 10_000 } = this.#options;
    const nextMs = Math.min(pauseMs, intervalMs);
    this.#cancel = clock.schedule(nextMs, () => void this.#search(2 * nextMs));
    try {
      this.#join(this.#socket ?? (await this.#open()));
      this.#send({ type: "query", questions: [{ name: serviceTag, type: "PTR" }] });
    } catch (error) {
      this.#noteOutcome(error);
    }
  }

  async #open(): Promise<Socket> {
    // Avahi and systemd-resolved share the port in the same way.
    const socket = createSocket({ type: "udp4", reuseAddr: true });
    this.#socket = socket;
    socket.on("message", (bytes) => this.#receive(bytes)).on("error", (error) => this.#noteOutcome(error));
    try {
      await once(socket.bind(this.#port), "listening");
    } catch (error) {
      this.#socket?.close();
      this.#socket = undefined;
      throw error;
    }
    socket.setMulticastTTL(255);
    return socket;
  }

  #join(socket: Socket): void {
    const { address, logger } = this.#options;
    if (address !== undefined) socket.setMulticastInterface(address);
    for (const own of address === undefined ? linkAddresses() : [address]) {
      if (this.#joined.has(own)) continue;
      try {
        socket.addMembership(group, own);
        this.#joined.add(own);
      } catch (error) {
        if (address !== undefined) throw error;
        logger.debug("mDNS leaves out a link", { address: own, error });
      }
    }
  }

  #send(packet: Packet): void {
    this.#socket?.send(dns.encode(packet), this.#port, group, (error) => this.#noteOutcome(error ?? undefined));
  }

  /** Logs the first failure of a series. */
  #noteOutcome(error: unknown): void {
    if (error !== undefined && !this.#isFailing) this.#options.logger.warn("mDNS fails, retrying later", { error });
    this.#isFailing = error !== undefined;
  }

  #receive(bytes: Buffer): void {
    // Most packets on a LAN are about other services.
    if (bytes.length > maxPacketBytes || !bytes.includes(this.#options.serviceTag.replace(/\..*/, ""))) return;
    try {
      const packet = dns.decode(bytes);
      if (packet.type === "response") this.#read([...(packet.answers ?? []), ...(packet.additionals ?? [])]);
      else if (packet.questions?.[0]?.name === this.#options.serviceTag) this.#onQuery();
    } catch (error) {
      this.#options.logger.debug("ignored an invalid mDNS packet", { error });
    }
  }

  /** The queries during a pause get one answer at its end. */
  #onQuery(): void {
    if (this.#pause !== undefined) return void (this.#pause.isAsked = true);
    const cancel = this.#options.clock.schedule(answerPauseMs, () => {
      const isAsked = this.#pause?.isAsked === true;
      this.#pause = undefined;
      if (isAsked) this.#onQuery();
    });
    this.#pause = { isAsked: false, cancel };
    this.#answer();
  }

  /** A public address is announced only on a link that was named. */
  #answer(): void {
    const { serviceTag, address } = this.#options;
    const own = this.#components.addressManager.getAddresses().filter((one) => address !== undefined || isPrivate(one));
    if (own.length === 0) return;
    const answers: Answer[] = [
      { name: serviceTag, type: "PTR", ttl: ttlSeconds, data: this.#name },
      ...own.map((one): Answer => ({
        name: this.#name,
        type: "TXT",
        ttl: ttlSeconds,
        data: addressPrefix + String(one),
      })),
    ];
    this.#send({ type: "response", flags: dns.AUTHORITATIVE_ANSWER, answers });
  }

  /** Throws if an address or the peer id is invalid. */
  #read(records: readonly Answer[]): void {
    const { serviceTag, onPeer } = this.#options;
    if (!records.some((one) => one.type === "PTR" && one.name === serviceTag && one.data !== this.#name)) return;
    const addresses = records
      .flatMap((one) => (one.type === "TXT" ? [one.data].flat().map(String) : []))
      .filter((text) => text.startsWith(addressPrefix))
      .map((text) => multiaddr(text.slice(addressPrefix.length)));
    const id = addresses[0]?.getComponents().findLast(({ code }) => code === CODE_P2P)?.value;
    if (id !== undefined)
      onPeer({ id: peerIdFromString(id), multiaddrs: addresses.map((one) => one.decapsulateCode(CODE_P2P)) });
  }
}
