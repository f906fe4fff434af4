import type { ClusterAccess, FaceUser } from "@revoada/fabric";
import { messageOf, type TaskContext } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import { copy, type KubeObject, listAt, mapAt, numberAt, textAt } from "../api/object.ts";
import type { Informer } from "../store/informer.ts";
import { ignoreGone, type Writer } from "../write/writer.ts";
import { controllerOptions, controllerTarget } from "./system-user.ts";

const name = "csrsigning";
/** The only signer that the cluster implements. */
export const clientSigner = "kubernetes.io/kube-apiserver-client";
const yearSeconds = 365 * 24 * 3600;

/** The subject of a signing request. Rejects if it cannot be parsed. */
export async function requestedUser(request: KubeObject): Promise<FaceUser> {
  const { Pkcs10CertificateRequest } = await import("../access/x509.ts");
  const pem = Buffer.from(textAt(request, "spec", "request"), "base64").toString();
  try {
    const { subjectName } = new Pkcs10CertificateRequest(pem);
    return { name: subjectName.getField("CN")[0] ?? "", groups: subjectName.getField("O") };
  } catch (error) {
    // The parser throws a bare `TypeError` at malformed input, which would count as a defect.
    throw new Error(messageOf(error), { cause: error });
  }
}

function isWaiting(request: KubeObject): boolean {
  const conditions = listAt(request, "status", "conditions").map((condition) => textAt(condition, "type"));
  const isOurs = textAt(request, "spec", "signerName") === clientSigner;
  const isDone = textAt(request, "status", "certificate") !== "" || conditions.includes("Failed");
  return isOurs && !isDone && conditions.includes("Approved") && !conditions.includes("Denied");
}

/** Signs approved requests for client certificates. */
export function signClientCertificates(
  parts: {
    readonly requests: Informer;
    readonly access: Pick<ClusterAccess, "signClient">;
    readonly writer: Writer;
    readonly nowMs: () => number;
  },
  options: TaskContext,
): void {
  const { requests, access, writer, nowMs } = parts;
  const statusOf = async (request: KubeObject): Promise<object> => {
    const pem = Buffer.from(textAt(request, "spec", "request"), "base64").toString();
    const ttlMs = Math.min(numberAt(request, ["spec", "expirationSeconds"], yearSeconds), yearSeconds) * 1000;
    let user: FaceUser;
    try {
      user = await requestedUser(request);
    } catch (error) {
      const message = messageOf(error);
      const failed = { type: "Failed", status: "True", reason: "SignerValidationFailure", message };
      const time = timestamp(nowMs());
      return {
        conditions: [
          ...listAt(request, "status", "conditions"),
          { ...failed, lastUpdateTime: time, lastTransitionTime: time },
        ],
      };
    }
    return { certificate: Buffer.from(await access.signClient(pem, user, { ttlMs })).toString("base64") };
  };
  const reconcile = async (key: string, signal: AbortSignal): Promise<void> => {
    const request = requests.get("", key);
    if (request === undefined || !isWaiting(request)) return;
    const status = await statusOf(request);
    const target = controllerTarget(name, requests.kind, { name: key }, signal, "status");
    const change = (current: KubeObject): KubeObject =>
      isWaiting(current) ? { ...copy(current), status: { ...mapAt(current, "status"), ...status } } : current;
    await ignoreGone(writer.update(target, change, controllerOptions(name)));
  };
  const queue = new WorkQueue(options, (key) => reconcile(key, options.signal));
  requests.onChange(({ ref }) => queue.add(ref.name));
}
