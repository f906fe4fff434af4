/** The methods behind `revoada https`, for the daemon and the command line. */
import { type Command, defineCommand } from "@revoada/service-kit";
import type { HttpsReport } from "./report.ts";

/** What `revoada https enable` was given. `parseSettings` checks the values. */
export interface HttpsOrder {
  readonly email?: string | undefined;
  readonly acceptsTerms?: boolean | null | undefined;
  readonly server?: string | undefined;
  readonly ca?: string | undefined;
  readonly dns?: string | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
  readonly skipsPropagationCheck?: boolean | null | undefined;
  readonly resolvers?: string | readonly string[] | null | undefined;
  readonly domains?: string | readonly string[] | null | undefined;
  readonly challengePort?: number | undefined;
}

const common = { audit: ["email", "host"], restricted: "refuse", action: "manage automatic HTTPS" } as const;

export const enableHttps: Command<HttpsOrder, HttpsReport> = defineCommand<HttpsOrder, HttpsReport>({
  ...common,
  name: "https.enable",
  // The variables hold credentials, and the CA's file may hold a key.
  hidesValues: true,
  input(v) {
    const texts = v.nullish(v.union([v.string(), v.array(v.string())]));
    return v.strictObject({
      email: v.optional(v.string()),
      acceptsTerms: v.nullish(v.boolean()),
      server: v.optional(v.string()),
      ca: v.optional(v.string()),
      dns: v.optional(v.string()),
      variables: v.optional(v.record(v.string(), v.string())),
      skipsPropagationCheck: v.nullish(v.boolean()),
      resolvers: texts,
      domains: texts,
      challengePort: v.optional(v.number()),
    });
  },
});

export const disableHttps: Command<void, HttpsReport> = defineCommand({ ...common, name: "https.disable" });

export const httpsStatus: Command<void, HttpsReport> = defineCommand({ ...common, name: "https.status" });

/** Without a host, it retries all certificates. */
export const retryHttps: Command<{ readonly host?: string | null | undefined }, HttpsReport> = defineCommand({
  ...common,
  name: "https.retry",
  input: (v) => v.object({ host: v.nullish(v.string()) }),
});
