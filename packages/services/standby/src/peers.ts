/** Requests to the holders of volumes, this node included. */
import { isFabricError } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { isDefect, waitAtMost } from "@revoada/utils";
import { noPool, parseReport, type Report } from "./core/report.ts";
import type { StandbyHost } from "./host.ts";
import { peerCall, type PeerRequest } from "./protocol.ts";

const reportMs = 3_000;
const orderMs = 120_000;

/** Stands in for the report of a node that runs without the service, as each does while it starts. Its pods may still use the volume. */
export const unsupported: Report = {
  ...noPool,
  isInUse: true,
  lacksService: true,
  refusal: "it runs without standby volumes",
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
    { id, sizeBytes, dataBytes }: Pick<PeerRequest, "id" | "sizeBytes" | "dataBytes">,
  ): Promise<Map<string, Report>> {
    const answers = [...new Set(names)].map((name) =>
      this.ask(name, { verb: "report", id, sizeBytes, dataBytes }).then(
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
    const { node, nodes } = this.#host;
    if (name === node.name) return parseReport(await this.#answerLocally(request), "report");
    const peer = nodes.list().find((one) => one.name === name && one.isAlive);
    if (peer === undefined) return undefined;
    try {
      return parseReport(await peerCall.ask(this.#host, peer.id, request, { timeoutMs }), "report");
    } catch (error) {
      if (isFabricError(error, "TRANSPORT_UNSUPPORTED")) return unsupported;
      throw error;
    }
  }
}
