/** Requests to the holders of volumes, this node included. */
import { isFabricError } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { isDefect, waitAtMost } from "@revoada/utils";
import { amount, fieldsOf, type Parser, volumeId } from "./core/parsers.ts";
import { parseCause, type PointCause } from "./core/points.ts";
import { noPool, parseReport, type Report } from "./core/report.ts";
import type { StandbyHost } from "./host.ts";
import { controlProtocol, decode, encode } from "./protocol.ts";

const reportMs = 3_000;
const orderMs = 120_000;

/** Each is answered with a report. */
export interface PeerRequest {
  readonly verb: "report" | "verify" | "discard-set-aside" | "discard-pool" | "take-point" | "copy-now";
  readonly id: string;
  /** A node without a pool tells whether it could make one for this size. */
  readonly sizeBytes: number;
  /** For `take-point`. */
  readonly cause?: PointCause | undefined;
}

export const parsePeerRequest: Parser<PeerRequest> = fieldsOf((fields) => ({
  verb: fields.oneOf("verb", ["report", "verify", "discard-set-aside", "discard-pool", "take-point", "copy-now"]),
  id: fields.read("id", volumeId),
  sizeBytes: fields.read("sizeBytes", amount),
  cause: fields.optional("cause", parseCause),
}));

/** Its pods may still run from before a downgrade. */
export const unsupported: Report = {
  ...noPool,
  isInUse: true,
  lacksService: true,
  refusal: "it runs without standby volumes: upgrade it",
};

export class Peers {
  readonly #host: StandbyHost;
  readonly #answerLocally: (request: PeerRequest) => Promise<Report>;

  constructor(host: StandbyHost, answerLocally: (request: PeerRequest) => Promise<Report>) {
    this.#host = host;
    this.#answerLocally = answerLocally;
  }

  async ask(name: string, request: PeerRequest): Promise<Report> {
    const timeoutMs = request.verb === "report" || request.verb === "copy-now" ? reportMs : orderMs;
    const report = await waitAtMost(timeoutMs, this.#send(name, request, timeoutMs), this.#host);
    if (report === undefined) throw new VolumeError("VOLUME_INTERRUPTED", `node ${name} does not answer`);
    return report;
  }

  /** Leaves out the nodes that do not answer. */
  async reports(
    names: Iterable<string>,
    { id, sizeBytes }: Pick<PeerRequest, "id" | "sizeBytes">,
  ): Promise<Map<string, Report>> {
    const answers = [...new Set(names)].map((name) =>
      this.ask(name, { verb: "report", id, sizeBytes }).then(
        (report) => [[name, report] as const],
        (error: unknown) => {
          this.#host.logger[isDefect(error) ? "error" : "debug"]("got no report on a volume", {
            node: name,
            volume: id,
            error,
          });
          return [];
        },
      ),
    );
    return new Map((await Promise.all(answers)).flat());
  }

  async #send(name: string, request: PeerRequest, timeoutMs: number): Promise<Report | undefined> {
    const { node, nodes, transport } = this.#host;
    if (name === node.name) return parseReport(await this.#answerLocally(request), "report");
    const peer = nodes.list().find((one) => one.name === name && one.isAlive);
    if (peer === undefined) return undefined;
    try {
      return parseReport(
        decode(await transport.request(peer.id, controlProtocol, encode(request), { timeoutMs })),
        "report",
      );
    } catch (error) {
      if (isFabricError(error, "TRANSPORT_UNSUPPORTED")) return unsupported;
      throw error;
    }
  }
}
