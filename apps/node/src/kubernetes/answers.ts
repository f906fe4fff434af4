import type { IncomingMessage } from "node:http";
import { FabricError } from "@revoada/fabric";
import { readAnswer, statusMessageOf } from "@revoada/utils/kubernetes";

export const answerTimeoutMs = 30_000;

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

function tooLarge(bytes: number): FabricError {
  return new FabricError("KUBERNETES_FAILED", `an answer of ${bytes} bytes is too large`);
}

export function textOf(response: IncomingMessage): Promise<string> {
  return readAnswer(response, tooLarge);
}

/** The error for an answer that is not a success. */
export async function refusalOf(response: IncomingMessage): Promise<FabricError> {
  const { statusCode = 0, statusMessage } = response;
  const message = (await statusMessageOf(response, tooLarge)) ?? `HTTP ${statusCode} ${statusMessage}`;
  const expired = "the cluster does not accept your credentials. For new ones, run on a master: revoada kubeconfig";
  return new FabricError(codes[statusCode] ?? "KUBERNETES_FAILED", statusCode === 401 ? expired : message);
}
