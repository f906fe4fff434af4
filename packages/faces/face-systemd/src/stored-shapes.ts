import type { CatalogObject } from "@revoada/fabric";
import { type Shape, shapeFault, shapes } from "@revoada/workload/internal/controller";
import { group, maxFileBytes } from "./names.ts";
import { inverseRelations } from "./unit-file/settings.ts";
import { isUnitName } from "./unit-file/unit-name.ts";

const { atMost, listOf, mapOf, number, oneOf, record, scalar, text } = shapes;
const texts = listOf(text);
const map = record({});
const unitName = scalar("a unit name", (value) => typeof value === "string" && isUnitName(value));
const run = record({ key: text, index: number });

const source = record(
  {
    files: listOf(record({ path: text, text })),
    aliases: texts,
    links: listOf(record({ relation: oneOf(...Object.keys(inverseRelations)), name: text })),
  },
  { replica: record({ of: unitName, index: number }) },
);

const state = record(
  { sub: text, result: text, times: mapOf(number), refs: texts },
  {
    job: record({ id: number, type: oneOf("start", "stop", "restart", "reload", "verify-active") }),
    pod: record({ id: text, group: text, phase: text, acknowledged: number, outbox: listOf(record({ op: text })) }),
    facts: mapOf(text),
    deadlineMs: number,
    startLimit: map,
    triggerLimit: map,
    main: run,
    control: run,
    runs: listOf(run),
    activation: texts,
    connection: record({ socket: text }),
  },
);

const manager = record({
  serial: number,
  state: record({ bootMs: number, lastJobId: number, environment: texts, stamps: mapOf(number) }),
  notices: listOf(record({ type: text }, { unit: text })),
  replies: mapOf(map),
});

const kinds: Readonly<Record<string, Shape>> = {
  Unit: record(
    {},
    { status: record({}, { node: text, pod: text, record: record({ name: unitName, source, state }) }) },
  ),
  UnitFile: record({ spec: record({ path: text }, { text: atMost(maxFileBytes, text), link: text }) }),
  UnitManager: record({ status: manager }),
};

/** Why the manager cannot use one of its own objects. All units share its state and its steps, so one such object would fail them all. */
export function ownFault({ ref, value }: CatalogObject): string | undefined {
  const shape = ref.group === group && Object.hasOwn(kinds, ref.kind) ? kinds[ref.kind] : undefined;
  return shape && shapeFault(shape, value);
}
