import {
  disableHttps,
  enableCommand,
  enableHttps,
  type HttpsReport,
  httpsStatus,
  retryHttps,
} from "@revoada/https/internal";
import type { Command } from "@revoada/service-kit";
import { textOf } from "../../config/text-file.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { readInput } from "../files.ts";
import { type Cell, oneLine, type Paint, renderTable } from "../output.ts";
import { readVariables } from "../secret-files.ts";
import { clientFlags, numberFlag, show, withNode } from "./common.ts";

const maxCaBytes = 524_288;
/** Longer than a registration with the authority. */
const timeoutMs = 180_000;

function call<Input>(invocation: Invocation, command: Command<Input, HttpsReport>, input: Input): Promise<HttpsReport> {
  const { signal } = invocation.io;
  return withNode(invocation, ({ control }) => command.call(control, input, { signal, timeoutMs }));
}

function renderCertificates(certificates: HttpsReport["certificates"], paint: Paint): string {
  if (certificates.length === 0)
    return 'No Ingress asks for a certificate. Give one spec.tls and the annotation kubernetes.io/tls-acme: "true".\n';
  const rows = certificates.map(
    ({ namespace, secret, hosts, state, message, notAfter, nextTry, renewAt }): readonly Cell[] => [
      `${namespace}/${secret}`,
      hosts.join(","),
      message === undefined ? state : { text: state, style: "red" },
      notAfter ?? "-",
      { issued: renewAt, failing: nextTry, pending: undefined, refused: "-" }[state] ?? "now",
    ],
  );
  const reasons = certificates.flatMap(({ namespace, secret, message }) =>
    message === undefined ? [] : `\n${oneLine(`${namespace}/${secret}: ${message}`)}\n`,
  );
  return renderTable(["SECRET", "HOSTS", "STATE", "EXPIRES", "NEXT ORDER"], rows, paint) + reasons.join("");
}

function showReport(invocation: Invocation, report: HttpsReport): void {
  const { settings, issuer, certificates } = report;
  show(invocation, report, (paint) => {
    if (settings === undefined) return `automatic HTTPS is off. To turn it on, run: ${enableCommand}\n`;
    const { server, email, challenge, dns, domains } = settings;
    return [
      "automatic HTTPS is on",
      `authority  ${server}, as ${email}`,
      `challenge  ${challenge}${dns === undefined ? "" : ` through ${dns}`}`,
      ...(domains.length === 0 ? [] : [`domains    ${domains.join(", ")}`]),
      ...(issuer === undefined ? [] : [`issuer     ${issuer}`]),
      "",
      renderCertificates(certificates, paint),
    ].join("\n");
  });
}

async function enable(invocation: Invocation): Promise<void> {
  const caFile = invocation.value("ca-file");
  const variablesFile = invocation.value("variables-file");
  const parameters = {
    email: invocation.value("email"),
    acceptsTerms: invocation.has("accept-terms"),
    server: invocation.value("server"),
    ca: caFile === undefined ? undefined : textOf(await readInput(invocation, caFile, maxCaBytes), caFile),
    dns: invocation.value("dns"),
    variables: variablesFile === undefined ? undefined : await readVariables(invocation, variablesFile),
    skipsPropagationCheck: invocation.has("skip-propagation-check"),
    resolvers: invocation.values("resolver"),
    domains: invocation.values("domain"),
    challengePort: numberFlag(invocation, "challenge-port", { least: 1, most: 65_535 }),
  };
  showReport(invocation, await call(invocation, enableHttps, parameters));
}

/** `revoada https enable`, `status`, `retry` and `disable`. */
export const httpsCommands: readonly CommandSpec[] = [
  {
    path: ["https", "enable"],
    summary: "get and renew certificates for the Ingresses that ask for them",
    details: ["Needs lego, here and on the masters. Registers an account, and replaces all earlier settings."],
    flags: [
      { name: "email", value: "ADDRESS", summary: "the contact of the account" },
      { name: "accept-terms", summary: "agree to the authority's terms of service" },
      { name: "server", value: "URL", summary: "an ACME directory, or staging (default: Let's Encrypt)" },
      { name: "ca-file", value: "FILE", summary: "the CA of a private server, in PEM", completes: "file" },
      { name: "dns", value: "PROVIDER", summary: "use DNS-01 with this provider of lego, instead of HTTP-01" },
      {
        name: "variables-file",
        value: "FILE",
        summary: "NAME=VALUE lines for lego; - is standard input",
        completes: "file",
      },
      { name: "skip-propagation-check", summary: "do not ask the zone's name servers for the DNS-01 record" },
      { name: "resolver", value: "IP[:PORT]", summary: "a name server for the checks", repeatable: true },
      { name: "domain", value: "DOMAIN", summary: "refuse hosts outside these domains", repeatable: true },
      {
        name: "challenge-port",
        value: "PORT",
        summary: "where masters answer the ingress controller (default: 10054)",
      },
      ...clientFlags,
    ],
    examples: [
      { command: "revoada https enable --email me@example.org --accept-terms", meaning: "with Let's Encrypt" },
    ],
    run: enable,
  },
  {
    path: ["https", "status"],
    summary: "list the certificates of Ingresses, and why any is missing",
    flags: clientFlags,
    examples: [{ command: "revoada https status", meaning: "also shows when each is renewed" }],
    run: async (invocation) => showReport(invocation, await call(invocation, httpsStatus, undefined)),
  },
  {
    path: ["https", "retry"],
    summary: "try failing certificates again now, within the authority's limits",
    arguments: [{ name: "HOST", required: false }],
    flags: clientFlags,
    examples: [{ command: "revoada https retry shop.example.org", meaning: "after correcting its DNS record" }],
    run: async (invocation) =>
      showReport(invocation, await call(invocation, retryHttps, { host: invocation.arguments[0] })),
  },
  {
    path: ["https", "disable"],
    summary: "stop renewing certificates, and delete the DNS provider's credentials",
    flags: clientFlags,
    examples: [{ command: "revoada https disable", meaning: "the Secrets and the account stay" }],
    async run(invocation) {
      show(
        invocation,
        await call(invocation, disableHttps, undefined),
        () => "automatic HTTPS is off. The certificates stay, and are no longer renewed\n",
      );
    },
  },
];
