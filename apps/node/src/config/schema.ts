import { prescribedStrategies } from "@revoada/fabric";
import { autopilotNumbers, autopilotSwitches, sessionSettings } from "@revoada/fabric/internal";
import { topologyNames } from "@revoada/topology/internal";
import { type Schema, type SettingName, settings } from "./settings.ts";

const integer = (minimum: number, description: string): Schema => ({ type: "integer", minimum, description });

function object(properties: Readonly<Record<string, Schema>>, optional: readonly string[] = []): Schema {
  const required = Object.keys(properties).filter((name) => !optional.includes(name));
  return { type: "object", additionalProperties: false, properties, required };
}

function tagged(tag: string, value: string, rest: Readonly<Record<string, Schema>> = {}): Schema {
  return object({ [tag]: { const: value }, ...rest });
}

const timing = {
  electionTimeoutMs: integer(
    1,
    "election timeout in milliseconds; each node picks between one and two times this value",
  ),
  snapshotIntervalEntries: integer(1, "committed entries between two compactions of the log"),
};

/** Every field may be left out. */
const autopilotSchema: Schema = {
  type: "object",
  additionalProperties: false,
  properties: {
    ...Object.fromEntries(
      Object.entries(autopilotNumbers).map(([name, minimum]) => [name, { type: "integer", minimum }]),
    ),
    ...Object.fromEntries(autopilotSwitches.map((name) => [name, { type: "boolean" }])),
  },
};

/** Constraints between fields are checked by the node. */
const strategySchema: Schema = object(
  {
    name: { type: "string", minLength: 1, maxLength: 64 },
    consensus: {
      oneOf: [
        tagged("protocol", "raft", { quorumSize: integer(1, "number of voters; odd"), ...timing }),
        tagged("protocol", "standalone", timing),
      ],
    },
    membership: object({
      phiThreshold: {
        type: "number",
        exclusiveMinimum: 0,
        description: "phi value at which a silent node becomes a suspect",
      },
      gossipCadenceMs: integer(1, "gossip interval in milliseconds"),
      failureDetectorTimeoutMs: integer(1, "minimum silence before a node is suspected, in milliseconds"),
      suspicionMs: integer(1, "time from suspect to dead, in milliseconds"),
    }),
    content: object({ syncCadenceMs: integer(1, "milliseconds"), gcRetentionMs: integer(1, "milliseconds") }),
    attestation: object(
      {
        sealIntervalMs: integer(1, "interval between chain seals, in milliseconds"),
        requireOperatorSignature: {
          type: "boolean",
          description: "require an operator's signature for role changes not caused by a failure; see --operator-key",
        },
      },
      ["requireOperatorSignature"],
    ),
    placement: {
      oneOf: [
        tagged("policy", "zone-aware", { minZones: integer(1, "zones to spread masters over") }),
        tagged("policy", "rack-aware", { minRacks: integer(1, "racks to spread masters over") }),
        tagged("policy", "latency-aware", { maxP99Ms: integer(1, "milliseconds") }),
        tagged("policy", "spread"),
        tagged("policy", "none"),
      ],
    },
    reconciliationCadenceMs: integer(1, "interval at which the leader reconciles the formation, in milliseconds"),
    autopilot: autopilotSchema,
    sessions: object(
      {
        stopMs: integer(1, "time without a renewal after which singletons get SIGTERM, in milliseconds"),
        killMs: integer(1, "time without a renewal after which singletons are killed, in milliseconds"),
        ttlMs: integer(1, "time without a renewal after which singletons are replaced, in milliseconds"),
        restartMs: integer(0, "how long a machine keeps its running pods without a daemon, in milliseconds"),
      },
      sessionSettings,
    ),
  },
  ["autopilot", "sessions"],
);

const packageList: Schema = {
  type: "array",
  maxItems: 16,
  items: {
    anyOf: [
      { type: "string", minLength: 1, maxLength: 400 },
      {
        type: "object",
        required: ["package"],
        properties: { package: { type: "string", minLength: 1, maxLength: 214 } },
      },
    ],
  },
};

/** The settings whose schema does not follow from a common type of value. */
const shapes: Readonly<Partial<Record<SettingName, Schema>>> = {
  topology: { type: "string", minLength: 1, maxLength: 214, examples: topologyNames },
  strategy: {
    anyOf: [
      { type: "string", minLength: 1, maxLength: 214, examples: Object.keys(prescribedStrategies) },
      strategySchema,
    ],
  },
  autopilot: { oneOf: [{ type: "string", minLength: 1, maxLength: 512 }, autopilotSchema] },
  faces: packageList,
  services: packageList,
  processIds: { anyOf: [{ type: "string" }, { type: "integer" }, { type: "array", examples: [[33, "100-999"]] }] },
};

/** The JSON Schema (2020-12) of `revoada.yaml`, for editors. */
export function configSchema(): Schema {
  const properties = Object.fromEntries(
    (Object.keys(settings) as SettingName[]).map((name) => [
      name,
      { description: settings[name].flag.summary, ...settings[name].schema, ...shapes[name] },
    ]),
  );
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: "Revoada node",
    description: "Settings of a node. Flags and REVOADA_ variables override them.",
    type: "object",
    additionalProperties: false,
    properties,
    not: { required: ["bootstrap", "join"], properties: { bootstrap: { const: true } } },
  };
}
