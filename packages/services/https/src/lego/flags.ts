/** lego's command line. Version 5 has moved the flags behind `run`, and renamed some. */
import type { Settings, Variables } from "../settings.ts";

export interface Dialect {
  readonly major: 4 | 5;
  readonly readsBindingFromEnvironment: boolean;
  /** Make it renew at once, and tell the authority which certificate is replaced. Undefined if it lacks ARI. */
  readonly renewalFlags: readonly string[] | undefined;
}

export function majorOf(help: string): 4 | 5 {
  return help.includes("--accept-tos") ? 4 : 5;
}

function renewalFlagsOf(major: 4 | 5, renewHelp: string): readonly string[] | undefined {
  if (major === 5) return ["--renew-force", "--no-random-sleep"];
  const flags = ["--days=-1", "--no-random-sleep"];
  // Since 4.20 it is on by default. Up to 4.14 it follows a draft that no authority serves.
  if (renewHelp.includes("--ari-disable")) return flags;
  const hasAri = renewHelp.includes("--ari-enable") && !renewHelp.includes("--ari-hash-name");
  return hasAri ? [...flags, "--ari-enable"] : undefined;
}

/** From `lego --help`, and for lego 4 `lego renew --help`, because Debian's build calls its version `dev`. */
export function dialectOf(help: string, renewHelp = ""): Dialect {
  const major = majorOf(help);
  return {
    major,
    readsBindingFromEnvironment: major === 5 || help.includes("$LEGO_EAB_HMAC"),
    renewalFlags: renewalFlagsOf(major, renewHelp),
  };
}

function challengeFlags({ major }: Dialect, settings: Settings, webroot: string): readonly string[] {
  const { dns, resolvers, skipsPropagationCheck } = settings;
  if (dns === undefined) return ["--http", `--http.webroot=${webroot}`];
  // lego 5 also waits for the recursive name servers.
  const skip = major === 4 ? ["--dns.disable-cp"] : ["--dns.propagation.disable-ans", "--dns.propagation.disable-rns"];
  return [`--dns=${dns}`, ...resolvers.map((one) => `--dns.resolvers=${one}`), ...(skipsPropagationCheck ? skip : [])];
}

/** Only a registration needs the key of an external account binding. lego 4 needs the switch each time. */
export function bindingFlags(
  { readsBindingFromEnvironment }: Dialect,
  variables: Variables,
  isRegistered: boolean,
): readonly string[] {
  const { LEGO_EAB_KID: id, LEGO_EAB_HMAC: key } = variables;
  if (id === undefined) return [];
  return isRegistered || readsBindingFromEnvironment ? ["--eab"] : ["--eab", `--kid=${id}`, `--hmac=${key}`];
}

/** The user's variables, and those that make all releases behave alike. */
export function variablesFor({ major }: Dialect, given: Variables): Record<string, string> {
  // lego 4 makes keys of P-256, and lego 5.10 of P-384. Without the last variable, neither logs how long its HTTP client waits.
  return { ...(major === 5 && { LEGO_KEY_TYPE: "EC256" }), ...given, LEGO_DEBUG_ACME_HTTP_CLIENT: "1" };
}

/** The certificate is written to `certificates/result.crt` and `.key`. `renewal` are the dialect's flags for one. */
export function runCommand(
  dialect: Dialect,
  settings: Settings,
  directory: string,
  more: readonly string[],
  renewal?: readonly string[],
): readonly string[] {
  const flags = [
    `--server=${settings.server}`,
    `--email=${settings.email}`,
    `--path=${directory}`,
    "--accept-tos",
    ...challengeFlags(dialect, settings, directory),
    ...more,
  ];
  return dialect.major === 4
    ? [...flags, "--filename=result", ...(renewal === undefined ? ["run"] : ["renew", ...renewal])]
    : ["--log.format=text", "--log.level=debug", "run", ...flags, "--cert.name=result", ...(renewal ?? [])];
}
