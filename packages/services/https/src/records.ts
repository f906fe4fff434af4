/** What the service keeps in the catalog. The schemas keep unknown fields, which a later release may add. */
import { defineRecord, type ServiceRecord } from "@revoada/service-kit";
import type { Advice, Claim, History } from "./core/facts.ts";
import { serviceName as service } from "./host.ts";
import type { Account } from "./lego/account-files.ts";
import type { Settings, Variables } from "./settings.ts";

/** Exists while the service is on. */
export const settingsRecord: ServiceRecord<Settings> = defineRecord({
  service,
  key: "settings",
  schema: (v) =>
    v.looseObject({
      server: v.string(),
      email: v.string(),
      ca: v.optional(v.string()),
      dns: v.optional(v.string()),
      skipsPropagationCheck: v.boolean(),
      resolvers: v.array(v.string()),
      domains: v.array(v.string()),
      challengePort: v.number(),
    }),
});

export const variablesRecord: ServiceRecord<Variables> = defineRecord({
  service,
  key: "secret/variables",
  schema: (v) => v.record(v.string(), v.string()),
});

/** By the hash of the server and the mail address. */
export const accountRecords: ServiceRecord<Account> = defineRecord({
  service,
  key: "secret/account",
  schema: (v) => v.looseObject({ url: v.string(), key: v.string() }),
});

/** By host. */
export const claimRecords: ServiceRecord<Claim> = defineRecord({
  service,
  key: "claim",
  schema: (v) => v.looseObject({ host: v.string(), namespace: v.string(), secret: v.string() }),
});

/** By the hash of the history's id. */
export const historyRecords: ServiceRecord<History> = defineRecord({
  service,
  key: "history",
  schema: (v) =>
    v.looseObject({
      server: v.string(),
      names: v.array(v.string()),
      issued: v.array(v.looseObject({ atMs: v.number(), notAfterMs: v.number(), lifetimeMs: v.number() })),
      failedMs: v.array(v.number()),
      failures: v.number(),
      misses: v.number(),
      attemptedMs: v.number(),
      waitMs: v.number(),
    }),
});

/** By the hash of the certificate's id. */
export const adviceRecords: ServiceRecord<Advice> = defineRecord({
  service,
  key: "advice",
  schema: (v) => v.looseObject({ certificate: v.string(), atMs: v.number() }),
});
