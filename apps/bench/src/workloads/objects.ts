import { setTimeout as sleep } from "node:timers/promises";
import { isConditionTrue, type Node } from "@revoada/workload/internal/objects";
import type { Daemon } from "../fleet.ts";

/** The objects of a kind as one daemon knows them. Throttled, because it is polled. */
export async function list<Type>(observer: Daemon, kind: string, group = ""): Promise<readonly Type[]> {
  await sleep(35);
  const { items } = await observer.ask(({ face }) =>
    face.list({ group, kind }, { format: "json", consistency: "stale" }),
  );
  return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Type);
}

export function isSchedulable({ status }: Node): boolean {
  return isConditionTrue(status?.conditions, "Ready") && (status?.runtimeHandlers ?? []).length > 0;
}
