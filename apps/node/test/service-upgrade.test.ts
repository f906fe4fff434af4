import type { NodeId } from "@revoada/fabric";
import type { MemberStatusLine } from "@revoada/host/internal/client";
import { describe, expect, test } from "vitest";
import { configFileOf, upgradedUnit } from "../src/service/installed-unit.ts";
import { refuseOldMembers } from "../src/service/old-releases.ts";
import { type RestartFacts, restartKindOf, restartRisk } from "../src/service/restart-risk.ts";
import { renderUnit } from "../src/service/unit.ts";

const packaged = { command: ["/usr/bin/revoada"], config: "/etc/revoada.yaml", dataDirectory: "/var/lib/revoada" };
const byNpm = "/usr/local/bin/node /usr/local/lib/node_modules/@revoada/node/dist/main.js";

/** As 0.2.0 wrote it. */
const oldUnit = `[Unit]
Description=Revoada node
Wants=network-online.target
After=network-online.target
After=containerd.service crio.service

[Service]
ExecStart=${byNpm} up --config /etc/revoada.yaml
ExecReload=${byNpm} reload --data-dir /var/lib/revoada
StateDirectory=revoada
StateDirectoryMode=0700
UMask=0077
LimitNOFILE=1048576
# Pods keep running in their own cgroups while the node restarts.
KillMode=process
Delegate=yes
Restart=on-failure
RestartSec=1
TimeoutStopSec=60

[Install]
WantedBy=multi-user.target
`;

describe("a unit", () => {
  test("that an earlier release wrote for npm's installation becomes this release's", () => {
    const text = renderUnit({ ...packaged, isRoot: true });
    expect(upgradedUnit(oldUnit, packaged)).toEqual({ text, isEdited: false });
  });

  test.each([true, false])("of this release stays as it is, with its user (root: %s)", (isRoot) => {
    const text = renderUnit({ ...packaged, isRoot });
    expect(upgradedUnit(text, packaged)).toEqual({ text, isEdited: false });
  });

  test.each([
    ["UMask=0077", "UMask=0077\nEnvironment=HTTPS_PROXY=http://proxy.example:3128"],
    ["--config /etc/revoada.yaml", "--config /etc/revoada.yaml --zone attic"],
  ])("in which the operator has changed %s gets only the new program", (line, edited) => {
    const unit = oldUnit.replace(line, edited);
    expect(upgradedUnit(unit, packaged)).toEqual({ text: unit.replaceAll(byNpm, "/usr/bin/revoada"), isEdited: true });
  });

  test.each(["/etc/revoada.yaml", '/etc/100% of "$HOME"\\x.yaml'])("gives back the settings file %s", (config) => {
    expect(configFileOf(renderUnit({ ...packaged, config, isRoot: true }))).toBe(config);
  });
});

/** The status of node `a`. Members vote and are alive, unless they say otherwise. */
function statusOf(lines: Readonly<Record<string, Partial<MemberStatusLine>>>, consensus = {}): RestartFacts {
  const members = Object.entries(lines).map(
    ([id, line]) => ({ id, name: id, status: "alive", state: "active", replica: "voter", ...line }) as MemberStatusLine,
  );
  const voters = members.filter(({ replica }) => replica === "voter").map(({ id }) => id);
  return {
    id: "a" as NodeId,
    condition: "healthy",
    replica: lines["a"]?.replica ?? "voter",
    members,
    consensus: { voters, quorum: true, joint: false, ...consensus },
  };
}

const down = { status: "dead" } as const;
const learner = { replica: "learner" };

describe("a restart", () => {
  test.each([
    ["the only node", { a: {} }, "at-once"],
    ["the only voter of two nodes", { a: {}, b: learner }, "only-voter"],
    ["the only voter, while the other node restarts", { a: {}, b: { ...learner, ...down } }, "only-voter"],
    ["the only voter, after the other node has failed", { a: {}, b: { ...learner, state: "failed" } }, "at-once"],
    ["the standby of two nodes", { a: learner, b: {} }, "in-turn"],
    ["one of three voters", { a: {}, b: {}, c: {} }, "in-turn"],
    ["a node without a replica", { a: { replica: "none" }, b: {} }, "at-once"],
  ])("of %s", (_name, members, kind) => {
    expect(restartKindOf(statusOf(members), false)).toBe(kind);
  });

  test("needs no turn in a forming cluster, or on a node that may never vote", () => {
    expect(restartKindOf({ ...statusOf({ a: {}, b: learner }), condition: "forming" }, false)).toBe("at-once");
    expect(restartKindOf(statusOf({ a: learner, b: {} }), true)).toBe("at-once");
  });

  test.each([
    ["three voters", { a: {}, b: {}, c: {} }],
    ["five voters of which one is down", { a: {}, b: {}, c: {}, d: {}, e: down }],
    ["a standby beside a voter that is down", { a: learner, b: {}, c: {}, d: down }],
  ])("is safe with %s", (_name, members) => {
    expect(restartRisk(statusOf(members))).toBeUndefined();
  });

  test.each([
    [down, "is down"],
    [{ status: "unknown" }, "is down"],
    [{ status: "suspect" }, "answers late"],
    [{ restarting: true }, "is restarting"],
    [{ state: "removed" }, "was removed"],
  ] as const)("is not safe beside a voter with %j, even with a standby", (fault, text) => {
    expect(restartRisk(statusOf({ a: {}, b: {}, c: fault, d: learner }))).toBe(
      `a restart would cost the quorum: voter c ${text}`,
    );
  });

  test("is not safe beside a full disk, during a change of voters, or without a quorum", () => {
    const three = { a: {}, b: {}, c: {} };
    expect(restartRisk(statusOf(three), ["b" as NodeId])).toContain("voter b has a full disk");
    expect(restartRisk(statusOf(three, { joint: true }))).toBe("the voters are changing");
    expect(restartRisk(statusOf({ a: {}, b: down, c: down }, { quorum: false }))).toBe(
      "the cluster has no quorum, voter b is down, voter c is down",
    );
  });
});

describe("an upgrade", () => {
  const check = (version: string, lines: Parameters<typeof statusOf>[0]) => () =>
    refuseOldMembers({ ...statusOf(lines), version });

  test("is refused while a member runs a release before the last", () => {
    const refusal = expect.objectContaining({ code: "CLUSTER_RELEASE_TOO_OLD" });
    expect(check("0.6.0", { a: {}, b: { version: "0.5.0" } })).toThrow(refusal);
    expect(check("0.1.0", { a: {}, b: {} })).toThrow(refusal);
  });

  test("goes ahead from the last release, and on an old node that runs alone", () => {
    expect(check("0.6.0", { a: {}, b: { version: "0.6.0" }, c: { ...down, version: "0.5.0" } })).not.toThrow();
    expect(check("0.4.0", { a: {}, b: down })).not.toThrow();
  });
});
