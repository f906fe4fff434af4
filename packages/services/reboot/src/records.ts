/** What the service keeps in the catalog. Restricted nodes can read only the order. Each record has a blank, so that a restored value is known as one. */
import { defineRecord, type ServiceRecord } from "@revoada/service-kit";
import { flatFormat } from "@revoada/service-kit/internal";
import type { Run, Target } from "./core/run.ts";
import type { RebootWindow, WindowProgress } from "./core/window.ts";
import { serviceName } from "./gossip.ts";

/** Exists only while a machine is to reboot. */
export interface MachineOrder extends Target {
  readonly run: string;
  readonly timeoutMs: number;
}

export interface RunValue {
  readonly run?: Run | undefined;
}

export interface WindowValue {
  readonly window?: RebootWindow | undefined;
  readonly progress?: WindowProgress | undefined;
}

const common = { service: serviceName, format: flatFormat, blank: {} };

/** The present or last run. It stays for good and every replica reads it at its start, so it has no schema to load. */
export const runRecord: ServiceRecord<RunValue> = defineRecord<RunValue>({ ...common, key: "run" });

/** Has no schema, for the same reason. */
export const windowRecord: ServiceRecord<WindowValue> = defineRecord<WindowValue>({ ...common, key: "window" });

export const orderRecord: ServiceRecord<{ readonly order?: MachineOrder | undefined }> = defineRecord({
  ...common,
  key: "order",
  schema: (v) =>
    v.object({
      order: v.optional(v.object({ name: v.string(), bootId: v.string(), run: v.string(), timeoutMs: v.number() })),
    }),
});
