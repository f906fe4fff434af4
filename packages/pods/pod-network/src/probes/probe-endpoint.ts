import type { Socket } from "node:dgram";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { networkName } from "../cni-config.ts";
import { succeeds } from "../command.ts";
import type { NetworkLayout } from "../core/layout.ts";
import { bridgeName } from "../core/nft-table.ts";
import { gatewayOf } from "../core/nodes.ts";
import type { HostPort } from "../core/port-rules.ts";
import { batch, findLink } from "../links.ts";
import { answerQuestions, ask, type Echo, type LossSample, type Question, sampleLoss, type Waiting } from "./echo.ts";
import { leaseProbeAddress, probeLink } from "./probe-lease.ts";
import { openProbeSocket, type ProbePlace, questionPorts, responderPort } from "./probe-socket.ts";

/**
 * Asks and answers probes from an address on the bridge, as a pod would. So they pass the host's forward chain, which those of the host itself
 * would miss.
 */
export class ProbeEndpoint implements AsyncDisposable {
  readonly #place: ProbePlace;
  readonly #socket: Socket;
  readonly #leaseFile: string;
  readonly #context: Waiting;
  #questions = 0;

  private constructor(place: ProbePlace, socket: Socket, leaseFile: string, context: Waiting) {
    this.#place = place;
    // Each question that is under way is a listener.
    this.#socket = socket.setMaxListeners(0).on("error", () => undefined);
    this.#leaseFile = leaseFile;
    this.#context = context;
    answerQuestions(socket, place.address);
  }

  /** `directory` is that of the node's `KernelNetwork`, whose bridge must exist. */
  static async open(directory: string, { pods, mtu }: NetworkLayout, context: Waiting): Promise<ProbeEndpoint> {
    const leases = join(directory, "leases", networkName);
    const address = await leaseProbeAddress(leases, pods);
    const place = { address, bits: pods.bits, gateway: gatewayOf({ pods }), mtu };
    // The kernel takes a moment to remove the link of a daemon that has crashed.
    await succeeds(`ip link delete ${probeLink}`);
    const endpoint = new ProbeEndpoint(place, await openProbeSocket(place), join(leases, address), context);
    try {
      await batch("ip", [
        `link set ${probeLink} master ${bridgeName} up`,
        `link set ${probeLink} type bridge_slave hairpin on`,
      ]);
      return endpoint;
    } catch (error) {
      await endpoint[Symbol.asyncDispose]();
      throw error;
    }
  }

  get address(): string {
    return this.#place.address;
  }

  get mtu(): number {
    return this.#place.mtu;
  }

  /** False once the node has another range or MTU. */
  fits({ pods, mtu }: NetworkLayout): boolean {
    return gatewayOf({ pods }) === this.#place.gateway && mtu === this.mtu;
  }

  /** The rules that lead to this responder: from the gateway's address for {@link askSelf}, and from these addresses of the machine. */
  hostPorts(addresses: readonly string[], port: number | undefined): readonly HostPort[] {
    const target = { protocol: "UDP", address: this.address, containerPort: responderPort } as const;
    return [
      { ...target, hostIp: this.#place.gateway, hostPort: responderPort },
      ...(port === undefined ? [] : addresses.map((hostIp) => ({ ...target, hostIp, hostPort: port }))),
    ];
  }

  /** Asks the responder of another node. */
  ask(question: Question): Promise<Echo> {
    return ask(this.#socket, this.#senderTo(question.responder), question, this.#context);
  }

  /** Counts the packets that are lost on the way to the responder of another node and back. */
  sampleLoss(question: Question): Promise<LossSample> {
    return sampleLoss(this.#socket, this.#senderTo(question.responder), question, this.#context);
  }

  /** Asks itself through the host's rules, as a pod reaches a Service on its own node. */
  askSelf(): Promise<Echo> {
    const question = { responder: this.address, mtu: this.mtu };
    return ask(this.#socket, this.#senderTo(this.#place.gateway), question, this.#context);
  }

  /** False once somebody has deleted the link, so that the endpoint has to be replaced. */
  async hasLink(): Promise<boolean> {
    return (await findLink(probeLink)) !== undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#socket[Symbol.asyncDispose]();
    await rm(this.#leaseFile, { force: true });
  }

  /** Each sender is a new connection. */
  #senderTo(host: string): (packet: Buffer) => void {
    this.#questions += 1;
    const port = questionPorts.first + (this.#questions % questionPorts.count);
    return (packet) => this.#socket.send(packet, port, host, () => undefined);
  }
}
