/** Finds the guards that are not in Traefik's HTTP routers. None of them is translated. */
import type { Project, Service } from "../project.ts";
import { caddyConfines, redirectsSomePaths } from "./path-guards.ts";
import type { ForeignGuard } from "./steps.ts";
import { labelsIn } from "./traefik-labels.ts";
import { listOf } from "./values.ts";

/** Caddy has many ways to turn a visitor away, and plugins add more. So every directive counts but these. */
const harmlessOfCaddy = /^(reverse_proxy|tls|encode|header|request_header|request_body|log|email|acme_dns|acme_ca)$/;
/** What the labels of other proxies and tunnels begin with. */
const proxies =
  /^(traefik|swag|com\.github\.(jwilder|nginx-proxy)|nginx|npm|bunkerweb|easyhaproxy|haproxy|com\.df|pangolin|proxy|godoxy|dockflare|cloudflare|tsdproxy|reproxy|zoraxy|pomerium)[._]/i;
const ofAddresses = /(white|allow|black|deny|access)[-_]?list|(remote|client)[-_]?ip|network[-_]access|geo|cidr/i;
const ofLogins =
  /auth(?!or[s.]|or$)|oidc|sso\b|passw|users|access|middleware|plugin|verify[-_]client|tls\.options|\.remote$/i;
/** These mean a guard under any prefix, but dashboards and monitors use them for the login that they send. */
const ofAnyProxy =
  /^(?!(homepage|kuma|glance|wud|diun)\.).*((basic|forward)[-_.]?auth|htpasswd|(white|allow)[-_]?list)/i;

const readElsewhere = /^(caddy|traefik\.http\.(routers|services|middlewares|serverstransports)\.)/i;

function guardIn(label: string, text: string = label): ForeignGuard {
  return { what: `the label ${label}`, kind: ofAddresses.test(text) ? "allow" : "login" };
}

function caddyGuard(label: string, value: string): ForeignGuard | readonly [] {
  const [, directive] = label.split(".").map((part) => part.replaceAll(/^\d+_|_\d+$/g, ""));
  // A path in the site's address, or a matcher of the proxy, has kept visitors from the other paths.
  const isPartial = directive === undefined ? /[^:/]\/[^/\s,]/.test(value) : /^(\/(?!\*\s)|@)/.test(value);
  if (directive === undefined) return isPartial ? guardIn(label) : [];
  if (/^(redir|rewrite|respond)$/.test(directive) && !caddyConfines(directive, value)) return [];
  const isConfined = isPartial || /\.(\d+_)?rewrite(_\d+)?$/.test(label);
  const isGuard = label.includes("client_auth") || (directive === "reverse_proxy" && isConfined);
  return isGuard || !harmlessOfCaddy.test(directive) ? guardIn(label, `${label} ${value}`) : [];
}

function caddyGuards(labels: readonly (readonly [string, string])[]): readonly ForeignGuard[] {
  const own = labels.filter(([label]) => /^caddy(_\d+)?(\.|$)/i.test(label));
  const guards = own.flatMap(([label, value]) => caddyGuard(label.toLowerCase(), value));
  // These only carry out what a matcher of addresses has found.
  const isConsequence = ({ what }: ForeignGuard): boolean =>
    /\.(\d+_)?(respond|abort|error|reverse_proxy)(_\d+)?$/.test(what);
  const isByAddress = guards.some(({ kind }) => kind === "allow");
  return isByAddress ? guards.filter((one) => one.kind === "allow" || !isConsequence(one)) : guards;
}

/** nginx-proxy reads variables, and files of its own container. */
function nginxProxyGuards(project: Project, { fields }: Service): readonly ForeignGuard[] {
  const variables = new Map(fields.pairs("environment"));
  if (!variables.has("VIRTUAL_HOST") && !variables.has("VIRTUAL_HOST_MULTIPORTS")) return [];
  const hasLogins = (service: Service): boolean =>
    service.fields.list("volumes").some((mount) => mount.text("target")?.startsWith("/etc/nginx/htpasswd"));
  const proxy = project.services.values().find(hasLogins);
  const guards: ForeignGuard[] = [];
  if (variables.get("NETWORK_ACCESS") === "internal") guards.push({ what: "NETWORK_ACCESS=internal", kind: "allow" });
  if ((variables.get("VIRTUAL_PATH") ?? "/") !== "/") guards.push({ what: "VIRTUAL_PATH", kind: "login" });
  if ((variables.get("VIRTUAL_DEST") || "/") !== "/") guards.push({ what: "VIRTUAL_DEST", kind: "login" });
  if (proxy !== undefined) guards.push({ what: `the htpasswd files of ${proxy.name}`, kind: "login" });
  return guards;
}

/** What a Traefik in the project applies to all routers of an entry point, from its flags and variables. */
export function entryPointValues({ services }: Project, key: "middlewares" | "tls.options"): readonly string[] {
  const settings = [...services.values()].flatMap(({ fields }) => [
    [...fields.texts("entrypoint"), ...fields.texts("command")].join(" "),
    ...fields.pairs("environment").map((pair) => pair.join("=")),
  ]);
  const name = String.raw`(?:--|^traefik_)entrypoints[._][^\s=]+[._]http[._]${key.replace(".", "[._]")}(?:\[\d+\]|_\d+)?`;
  const pattern = new RegExp(String.raw`${name}[= ]["']?((?:,\s*|[^\s"'])+)`, "gi");
  return settings.flatMap((text) => [...text.matchAll(pattern)].flatMap(([, value = ""]) => listOf(value)));
}

const isTcpRuleByAddress = (label: string, value: string): boolean =>
  /^traefik\.tcp\.routers\..+\.rule$/i.test(label) && /clientip/i.test(value);

function confinesUnderTraefik1(label: string, value: string): boolean {
  const [, key] = /^traefik\.(?:[^.]+\.)?frontend\.(rule|redirect\.regex)$/i.exec(label) ?? [];
  if (key?.toLowerCase() === "rule") return /(^|;)\s*(path|addprefix|replacepath)\w*:(?!\s*\/\s*(;|$))/i.test(value);
  return key !== undefined && redirectsSomePaths(value, "");
}

export function otherGuardsOf(project: Project, service: Service): readonly ForeignGuard[] {
  const labels = labelsIn(project, service);
  const isGuard = ([label, value]: readonly [string, string]): boolean => {
    if (readElsewhere.test(label) || /^(false|no|off|none|bypass|)$/i.test(value)) return false;
    if (isTcpRuleByAddress(label, value) || confinesUnderTraefik1(label, value)) return true;
    // The owner chooses the name of a router.
    const words = label.replace(/^(traefik\.(tcp|udp)\.\w+)\.[^.]+/i, "$1");
    return ofAnyProxy.test(words) || (proxies.test(words) && (ofAddresses.test(words) || ofLogins.test(words)));
  };
  return [
    ...caddyGuards(labels),
    ...labels.filter(isGuard).map(([label, value]) => guardIn(label, isTcpRuleByAddress(label, value) ? value : label)),
    ...nginxProxyGuards(project, service),
  ];
}
