import { timestamp } from "@revoada/workload/internal/objects";
import { negotiate } from "../api/accept.ts";
import { at, type KubeObject } from "../api/object.ts";
import { jsonPatch, mergePatch } from "../api/patch-json.ts";
import { methodNotAllowed } from "../api/status.ts";
import { scaleConfiguration, scaled, scaleOf } from "../kinds/scale.ts";
import { parseText } from "../write/body.ts";
import { serverSideApply } from "../write/kind-schemas.ts";
import { Presentation, type PresentedKind } from "./presentation.ts";
import { patchType, type ResourceCall, type ResourceDependencies, targetOf, writeOptionsOf } from "./resources.ts";

const scaleKind: PresentedKind = {
  group: "autoscaling",
  storageGroup: "autoscaling",
  version: "v1",
  kind: "Scale",
  listKind: "",
};

/** Serves the `scale` subresource. */
export async function serveScale(call: ResourceCall, parts: ResourceDependencies): Promise<void> {
  const { exchange, info, kind } = call;
  const format = negotiate(exchange.header("accept"));
  const { store, reader, writer } = parts;
  switch (exchange.method) {
    case "GET":
    case "HEAD": {
      const found = await store.require(kind, info, exchange.signal);
      const presentation = new Presentation(scaleKind, format, exchange.query, parts.nowMs);
      exchange.send(200, presentation.single(scaleOf(kind, found)), format);
      return;
    }
    case "PUT": {
      const options = writeOptionsOf(call, "UpdateOptions");
      const scale = await reader.plain(exchange, scaleKind);
      const { object } = await writer.update(targetOf(call), (current) => scaled(kind, current, scale), options);
      exchange.subject = object.metadata;
      exchange.send(200, scaleOf(kind, object), format);
      return;
    }
    case "PATCH": {
      // A Scale has one writable field, so a strategic patch amounts to a merge.
      const type = patchType(exchange, {});
      const options = writeOptionsOf(call, "PatchOptions", type === "apply");
      const bytes = await reader.bytes(exchange);
      const { value: patch } = exchange.budget.run(() => parseText(bytes, type === "apply" ? "either" : "json"));
      const change = (current: KubeObject): KubeObject => {
        const { resourceVersion: _, ...metadata } = current.metadata;
        const scale = scaleOf(kind, { ...current, metadata });
        return scaled(kind, current, type === "json" ? jsonPatch(scale, patch) : mergePatch(scale, patch));
      };
      const apply = (current: KubeObject | undefined): KubeObject => {
        const time = timestamp(parts.nowMs());
        const by = { manager: options.fieldManager, subresource: "scale", time, force: options.force };
        return serverSideApply(kind, current, scaleConfiguration(kind, current as KubeObject, patch), by);
      };
      const { object } = await (type === "apply" && at(patch, "spec", "replicas") !== undefined
        ? writer.apply(targetOf(call), apply, options)
        : writer.update(targetOf(call), change, options));
      exchange.subject = object.metadata;
      exchange.send(200, scaleOf(kind, object), format);
      return;
    }
    default:
      throw methodNotAllowed();
  }
}
