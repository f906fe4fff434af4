import { describe, expect, test } from "vitest";
import { dialectOf, runCommand, variablesFor } from "../src/lego/flags.ts";
import { endedBeforeValidation, failureOf, isStalled, lacksAccount, lacksProvider } from "../src/lego/output.ts";
import { parseSettings } from "../src/settings.ts";
import { keyPair } from "./key-pair.ts";
import { parameters } from "./world.ts";

const nowMs = Date.UTC(2027, 0, 1);
const problem = (type: string, detail: string) =>
  `acme: error: 400 :: POST :: https://ca.example/order :: urn:ietf:params:acme:error:${type} :: ${detail}`;

describe.for([
  {
    major: 4,
    log: (error: string) => `2027/01/01 00:00:00 [INFO] started\n2027/01/01 00:00:01 ${error}\n`,
    order: "Could not obtain certificates:\n\t",
    client: "Could not create client: ",
    provider: "",
  },
  {
    major: 5,
    log: (error: string) => `time=2027-01-01T00:00:01Z level=ERROR msg=Error error=${JSON.stringify(error)}\n`,
    order: "obtain certificate: ",
    client: "obtain certificate: set up client: new client: ",
    provider: "registration: set up client: setup challenges: DNS challenge provider: ",
  },
])("the log of lego $major", ({ log, order, client, provider }) => {
  const exit = (error: string) => ({ code: 1, output: log(error) });

  test("an absent authority has counted nothing", () => {
    const failure = failureOf(exit(`${client}get directory at 'https://ca.example/dir': refused`), {}, nowMs);
    expect(failure).toEqual({ message: "cannot reach the authority: refused", isOrdered: false });
  });

  test.for([
    ["too many, retry after 2027-01-03 04:05:06 UTC", Date.UTC(2027, 0, 3, 4, 5, 6)],
    ["too many", Date.UTC(2027, 0, 1, 1)],
  ] as const)("the rate limit %j sets the next try", ([detail, retryAtMs]) => {
    const failure = failureOf(exit(order + problem("rateLimited", detail)), {}, nowMs);
    expect(failure).toEqual({ message: `rateLimited: ${detail}`, isOrdered: true, retryAtMs });
  });

  test("only a refusal of the order itself is worth an order that replaces nothing", () => {
    const failedValidation = `error: one or more domains had a problem:\n${problem("unauthorized", "wrong record")}`;
    expect(endedBeforeValidation(exit(problem("unauthorized", "another account's certificate")))).toBe(true);
    expect(endedBeforeValidation(exit(failedValidation))).toBe(false);
    expect(endedBeforeValidation(exit(problem("rateLimited", "too many")))).toBe(false);
    expect(endedBeforeValidation(exit(`${client}get directory at 'https://ca.example/dir': refused`))).toBe(false);
  });

  test("credentials are left out", () => {
    const error = `${order}key a b/c"d, "https://me:pw@dns.example/set?token=from-file" and /a%20b%2Fc%22d`;
    expect(failureOf(exit(error), { KEY: 'a b/c"d' }, nowMs).message).toBe(
      'key <KEY>, "https://dns.example/set" and /<KEY>',
    );
  });

  test("a missing provider or account is recognized, but not in a host's quoted answer", () => {
    const noProvider = `${provider}unrecognized DNS provider: cloudflare`;
    const noAccount = order + problem("accountDoesNotExist", "unknown");
    expect(lacksProvider(exit(noProvider))).toBe(true);
    expect(lacksAccount(exit(noAccount))).toBe(true);
    expect(lacksProvider(exit(order + problem("unauthorized", `"${noProvider}"`)))).toBe(false);
    expect(lacksAccount(exit(order + problem("unauthorized", `"${noAccount}"`)))).toBe(false);
  });
});

const limit = problem("rateLimited", "too many");
const directory = "GET https://ca.example/dir (status: 503)";

describe.for([
  {
    request: "a signed request of lego 4",
    log: (duration: string) =>
      `2027/01/01 00:00:00 [WARN] retry: ${limit}\n` +
      `2027/01/01 00:00:00 [DEBUG] POST https://ca.example/order (status: 429): retrying in ${duration} (5 left)\n`,
    message: "rateLimited: too many",
  },
  {
    request: "another request of lego 4",
    log: (duration: string) => `2027/01/01 00:00:00 [DEBUG] ${directory}: retrying in ${duration} (5 left)\n`,
    message: "the authority answers 503, and asks to wait 26h0m30s",
  },
  {
    request: "a signed request of lego 5",
    log: (duration: string) =>
      `time=2027-01-01T00:00:00Z level=DEBUG msg=Retry. error="${limit}" duration=${duration.replace("26h0m", "1d2h")}\n`,
    message: "rateLimited: too many",
  },
  {
    request: "another request of lego 5",
    log: (duration: string) =>
      `time=2027-01-01T00:00:00Z level=DEBUG msg="retrying request" request="${directory}" timeout=${duration} remaining=5\n`,
    message: "the authority answers 503, and asks to wait 26h0m30s",
  },
])("after $request", ({ log, message }) => {
  test("a long wait ends lego, and sets the next try", () => {
    const exit = { code: undefined, output: log("26h0m30s") };
    expect([isStalled(exit.output), endedBeforeValidation(exit)]).toEqual([true, false]);
    expect(failureOf(exit, {}, nowMs)).toMatchObject({ message, retryAtMs: Date.UTC(2027, 0, 2, 2, 0, 30) });
  });

  test.for(["16s", "275ms123ns"])(
    "a wait of %s is left to lego, and is not the cause of a later failure",
    (duration) => {
      const output = `${log(duration)}2027/01/01 00:00:20 ${problem("unauthorized", "wrong record")}\n`;
      expect(isStalled(output)).toBe(false);
      expect(failureOf({ code: 1, output }, {}, nowMs)).toEqual({
        message: "unauthorized: wrong record",
        isOrdered: true,
      });
    },
  );
});

test("the server precedes run for lego 4, and follows it for lego 5", () => {
  const commandFor = (help: string) =>
    runCommand(dialectOf(help), parseSettings(parameters).settings, "/work", []).join(" ");
  expect(commandFor("GLOBAL OPTIONS: --accept-tos")).toMatch(/^--server=https:..127.* run$/);
  expect(commandFor("GLOBAL OPTIONS: --log.level")).toContain("run --server=https://127");
});

test("lego 5 makes the keys that lego 4 makes, unless the user chooses others", () => {
  const typeFor = (given: Record<string, string>) => variablesFor(dialectOf(""), given)["LEGO_KEY_TYPE"];
  expect([typeFor({}), typeFor({ LEGO_KEY_TYPE: "RSA2048" })]).toEqual(["EC256", "RSA2048"]);
});

test.for([
  [
    "registration: could not complete registration: server requires External Account Binding (EAB)",
    /^server.*Set LEGO_EAB_KID/,
  ],
  [`renew certificate: could not obtain the certificate for "result": ${limit}`, /^rateLimited: too many$/],
] as const)("lego 5's error %j is told as that of lego 4", ([error, message]) => {
  const output = `time=2027-01-01T00:00:01Z level=ERROR msg=Error error=${JSON.stringify(error)}\n`;
  expect(failureOf({ code: 1, output }, {}, nowMs).message).toMatch(message);
});

test("lego 5 skips the check at the zone's name servers and at the recursive ones", () => {
  const { settings } = parseSettings({ ...parameters, dns: "exec", skipsPropagationCheck: true });
  expect(runCommand(dialectOf(""), settings, "/work", [])).toEqual(
    expect.arrayContaining(["--dns.propagation.disable-ans", "--dns.propagation.disable-rns"]),
  );
});

test.for([
  ["4.9", "--accept-tos", "--days", undefined],
  ["4.14", "--accept-tos", "--ari-enable --ari-hash-name", undefined],
  ["4.16", "--accept-tos", "--ari-enable", "--days=-1 --no-random-sleep --ari-enable"],
  ["4.20", "--accept-tos", "--ari-disable", "--days=-1 --no-random-sleep"],
  ["5", "", "", "--renew-force --no-random-sleep"],
] as const)("the help of lego %s tells how it replaces a certificate", ([, help, renewHelp, flags]) => {
  expect(dialectOf(help, renewHelp).renewalFlags?.join(" ")).toBe(flags);
});

test.for([
  [{ acceptsTerms: false }, "--accept-terms"],
  [{ email: "../me@example.org" }, "not a mail address"],
  [{ server: "" }, "--server"],
  [{ server: "http://127.0.0.1/dir" }, "--server"],
  [{ ca: "text" }, "no certificate"],
  [{ dns: "manual" }, "unattended"],
  [{ resolvers: ["dns.example"] }, "--resolver"],
  [{ domains: ["*.example.org"] }, "--domain"],
  [{ skipsPropagationCheck: true }, "needs --dns"],
  [{ dns: "exec", challengePort: 80 }, "no effect"],
  [{ variables: { DESEC_TOKEN: "secret" } }, "without --dns"],
  [{ variables: { LEGO_SERVER: "other" } }, "cannot set LEGO_SERVER"],
  [{ variables: { LEGO_EAB_KID: "id" } }, "set both"],
] as const)("the settings %j are refused", ([change, message]) => {
  expect(() => parseSettings({ ...parameters, ...change })).toThrow(message);
});

test("only the certificates of a CA file are stored", () => {
  const { chain, key } = keyPair({ names: ["ca"], notBeforeMs: 0, notAfterMs: nowMs });
  expect(parseSettings({ ...parameters, ca: (key + chain).replaceAll("\n", "\r\n") }).settings.ca).toBe(chain);
});
