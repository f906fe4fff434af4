import { randomUUID } from "node:crypto";
import { messageOf } from "@revoada/utils";
import { at, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import { callWebhook, type ServiceResolver } from "../http/backend.ts";
import type { Kind } from "./kind.ts";

/** Converts custom resources to `apiVersion`, in order. */
export type Converter = (
  kind: Kind,
  objects: readonly KubeObject[],
  apiVersion: string,
) => Promise<readonly KubeObject[]>;

const timeoutMs = 30_000;

/** Of the metadata, a webhook may change only labels and annotations. */
function checked(original: KubeObject, converted: unknown, apiVersion: string): KubeObject {
  const { labels: _labels, annotations: _annotations, ...identity } = original.metadata;
  if (at(converted, "apiVersion") !== apiVersion || at(converted, "metadata", "name") !== identity.name)
    throw new Error(`the response lacks ${identity.name} in ${apiVersion}`);
  const { labels, annotations } = (converted as KubeObject).metadata;
  return {
    ...(converted as KubeObject),
    metadata: { ...identity, ...(labels && { labels }), ...(annotations && { annotations }) },
  };
}

/** Calls the conversion webhook of a CustomResourceDefinition. */
export function webhookConverter(resolveService: ServiceResolver, signal: AbortSignal): Converter {
  return async (kind, objects, apiVersion) => {
    const request = { uid: randomUUID(), desiredAPIVersion: apiVersion, objects };
    const review = { apiVersion: "apiextensions.k8s.io/v1", kind: "ConversionReview", request };
    try {
      const response = mapAt(
        await callWebhook(kind.custom?.conversionWebhook, review, { resolveService, timeoutMs, signal }),
        "response",
      );
      if (response["uid"] !== request.uid) throw new Error("response.uid does not match the request");
      if (textAt(response, "result", "status") !== "Success")
        throw new Error(textAt(response, "result", "message") || "response.result.status is not Success");
      return objects.map((object, index) => checked(object, listAt(response, "convertedObjects")[index], apiVersion));
    } catch (cause) {
      throw new StatusError(
        500,
        "",
        `conversion webhook for ${objects[0]?.apiVersion}, Kind=${kind.kind} failed: ${messageOf(cause)}`,
        undefined,
        { cause },
      );
    }
  };
}
