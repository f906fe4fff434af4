import type { IncomingMessage } from "node:http";
import { FabricError } from "@revoada/fabric";
import { collectChunks, isRecord } from "@revoada/utils";

export const answerTimeoutMs = 30_000;
const maxAnswerBytes = 256 * 1024 * 1024;

const codes: Readonly<Record<number, string>> = {
  401: "KUBERNETES_UNAUTHORIZED",
  403: "KUBERNETES_FORBIDDEN",
  404: "FACE_RESOURCE_NOT_FOUND",
  409: "FACE_CONFLICT",
  422: "KUBERNETES_INVALID",
  429: "KUBERNETES_UNREACHABLE",
  502: "KUBERNETES_UNREACHABLE",
  503: "KUBERNETES_UNREACHABLE",
  504: "KUBERNETES_UNREACHABLE",
};

export async function textOf(response: IncomingMessage): Promise<string> {
  const tooLarge = (bytes: number) => new FabricError("KUBERNETES_FAILED", `an answer of ${bytes} bytes is too large`);
  return Buffer.concat(await collectChunks(response, maxAnswerBytes, tooLarge)).toString();
}

/** The error for an answer that is not a success. */
export async function refusalOf(response: IncomingMessage): Promise<FabricError> {
  const { statusCode = 0, statusMessage, headers } = response;
  const text = await textOf(response);
  const status: unknown = headers["content-type"]?.startsWith("application/json") ? JSON.parse(text) : undefined;
  const message = isRecord(status) ? String(status["message"]) : `HTTP ${statusCode} ${statusMessage}`;
  const expired = "the cluster does not accept your credentials. For new ones, run on a master: revoada kubeconfig";
  return new FabricError(codes[statusCode] ?? "KUBERNETES_FAILED", statusCode === 401 ? expired : message);
}
