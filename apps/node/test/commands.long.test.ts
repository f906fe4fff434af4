import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lease } from "@revoada/fabric";
import type { ExplainReport } from "@revoada/host/internal/client";
import { describe, expect, test } from "vitest";
import { desk, type Desk } from "./desk.ts";

const settings = "apiVersion: v1\ndata:\n  a: b\nkind: ConfigMap\nmetadata:\n  name: settings\n";

describe("leases on the command line", () => {
  async function grantedBy(run: Desk["run"], line: string): Promise<{ readonly id: number; readonly token: string }> {
    const { id, token } = JSON.parse((await run(`${line} -o json`)).out) as Lease;
    return { id, token: `${token.term}/${token.index}` };
  }

  test("delete their attached resources when revoked", async () => {
    const { folder, run } = await desk();
    writeFileSync(join(folder, "settings.yaml"), settings);
    const { id } = await grantedBy(run, "lease grant 10m --holder me");
    expect((await run(`apply -f settings.yaml --lease ${id}`)).out).toMatch(
      /ConfigMap default\/settings +created +\d+\n/,
    );
    expect((await run(`lease timetolive ${id} --keys`)).out).toMatch(
      new RegExp(`^lease ${id} of 600 s, \\d+(\\.\\d)? s left, keys: 1\n  ConfigMap default/settings\n$`),
    );
    expect((await run("lease list")).out).toMatch(new RegExp(`\n${id} +600 s +1 +- +\\d+/${id} +me\n`));
    expect(JSON.parse((await run("list -o json")).out)).toMatchObject({
      items: expect.arrayContaining([expect.objectContaining({ lease: id })]),
    });
    expect((await run(`lease keep-alive ${id} --once`)).out).toBe(`lease ${id} renewed for 600 s\n`);
    expect((await run(`lease revoke ${id}`)).out).toMatch(new RegExp(`^lease ${id} revoked at revision \\d+\n$`));
    expect((await run("list configmaps")).out).toBe("no resources\n");
    for (const verb of ["revoke", "timetolive", "keep-alive"]) expect((await run(`lease ${verb} ${id}`)).code).toBe(4);
    expect((await run(`apply -f settings.yaml --lease ${id}`)).code).toBe(4);
  });

  test("are renewed until interrupted, which exits successfully", async () => {
    const { run } = await desk();
    const { id } = await grantedBy(run, "lease grant 1s");
    const interrupt = new AbortController();
    let renewals = 0;
    const onOutput = (): void => {
      renewals++;
      if (renewals === 3) interrupt.abort();
    };
    const kept = await run(`lease keep-alive ${id} -o json`, { signal: interrupt.signal, onOutput });
    expect(kept).toMatchObject({ code: 0, err: "" });
    expect(
      kept.out
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line) as unknown),
    ).toEqual(Array.from({ length: 3 }, () => ({ lease: id, ttlMs: 1_000 })));
  });

  test("hold a duty under a token that fences later writes and deletions", async () => {
    const { folder, run } = await desk();
    writeFileSync(join(folder, "settings.yaml"), settings);
    const former = await grantedBy(run, "lease grant 10m --duty reports");
    expect((await run("lease grant 10m --duty reports")).code).toBe(6);
    expect((await run(`apply -f settings.yaml --fence reports=${former.token}`)).code).toBe(0);
    await run(`lease revoke ${former.id}`);
    const { token } = await grantedBy(run, "lease grant 10m --duty reports");
    const late = await run(`apply -f settings.yaml --fence reports=${former.token}`);
    expect([late.code, late.err.split(":")[0]]).toEqual([6, "error CATALOG_FENCED"]);
    expect((await run(`delete ConfigMap settings --fence reports=${former.token}`)).code).toBe(6);
    expect((await run(`delete ConfigMap settings --fence reports=${token}`)).code).toBe(0);
  });

  test("are refused with invalid arguments", async () => {
    const { run } = await desk();
    const lines = ["lease grant soon", "lease revoke -", "lease timetolive 0", "lease keep-alive 1 -o yaml"];
    for (const line of [...lines, "delete Host a --fence reports=1"])
      expect((await run(line)).err).toMatch(/^error CLI_INVALID_VALUE: /);
    expect((await run("lease grant 500ms")).err).toMatch(/^error CATALOG_LEASE_LIMIT: a lease of 500 ms /);
  });
});

describe("a node on the command line", () => {
  test("prints its status in human- and machine-readable form", async () => {
    const { run } = await desk();
    const shown = await Promise.all(
      ["status", "health", "formation", "chain show", "identity"].map(async (line) => [
        await run(line),
        await run(`${line} -o json`),
      ]),
    );
    for (const [people, programs] of shown) {
      expect(people?.code).toBe(0);
      expect(typeof JSON.parse(programs?.out ?? "")).toBe("object");
    }
  });

  test("explains a node's role by its shifts and their inputs", async () => {
    const { run } = await desk();
    const { node } = JSON.parse((await run("identity -o json")).out) as { readonly node: string };
    expect((await run(`formation propose cordon ${node}`)).code).toBe(0);
    const shown = await run(`formation explain ${node.slice(0, 8)}`);
    expect(shown).toMatchObject({ code: 0, err: "" });
    expect(shown.out).toMatch(/cordon +order +\w+ +an operator: cordon/);
    const { blocks } = JSON.parse((await run(`formation explain ${node} -o json`)).out) as ExplainReport;
    expect(blocks.at(-1)).toMatchObject({ verb: "cordon", decision: { kind: "order" } });
    expect((await run("formation explain ffff")).code).toBe(4);
  });

  test("makes tokens, within bounds", async () => {
    const { run } = await desk();
    expect((await run("token create --ttl 1h --uses 1")).out).toMatch(/^rvd1[\w-]+\n$/);
    expect((await run("token create --ttl soon")).err).toContain("CLI_INVALID_VALUE");
    expect((await run("token create --ttl 9999d")).err).toContain("FABRIC_INVALID_VALUE");
  });

  test("lists tokens without their secrets, and revokes one by id prefix", async () => {
    const { run } = await desk();
    const secret = (await run("token create --uses 1 --label rack-7")).out.trim();
    const shown = await run("token list -o json");
    expect(shown.out).not.toContain(secret);
    const { tokens } = JSON.parse(shown.out) as { readonly tokens: readonly { id: string; label?: string }[] };
    const made = tokens.find(({ label }) => label === "rack-7");
    expect(made).toMatchObject({ state: "good", usesLeft: 1 });
    expect((await run("token list")).out).toMatch(/rack-7/);
    const revoked = await run(`token revoke ${made?.id.slice(0, 12)}`);
    expect(revoked).toMatchObject({ code: 0, out: `token ${made?.id} is revoked\n` });
    expect((await run("token list")).out).not.toMatch(/rack-7/);
    const again = await run(`token revoke ${made?.id}`);
    expect([again.code, again.err.split(":")[0]]).toEqual([4, "error NODE_UNKNOWN_ID"]);
    expect((await run("token revoke zz")).err).toContain("error FABRIC_INVALID_VALUE");
    expect((await run("token create --label \u001b[31m")).err).toContain("error TOKEN_REFUSED");
  });

  test("shifts nodes on an operator's order, unless that is unsafe", async () => {
    const { run } = await desk();
    const { node } = JSON.parse((await run("identity -o json")).out) as { readonly node: string };
    expect((await run(`formation propose cordon ${node.slice(0, 8)} --dry-run`)).out).toMatch(/would cordon/);
    expect((await run(`formation propose cordon ${node}`)).out).toMatch(
      /: cordon; the formation is at generation \d+\n$/,
    );
    expect((await run("formation")).out).toContain("cordoned");
    expect((await run(`formation propose restore ${node}`)).code).toBe(0);
    const refused = await run(`formation propose drain ${node}`);
    expect([refused.code, refused.err.split(":")[0]]).toEqual([1, "error CLUSTER_SHIFT_REFUSED"]);
    expect((await run(`formation propose promote ${node}`)).err).toContain("a role to promote to");
    expect((await run(`formation propose cordon ${node} --role worker`)).err).toContain("no role with cordon");
    expect((await run(`formation propose evict ${node}`)).err).toContain("CLI_INVALID_VALUE");
  });

  test("refuses to remove itself or an unknown node", async () => {
    const { run } = await desk();
    const { node } = JSON.parse((await run("identity -o json")).out) as { readonly node: string };
    for (const flags of ["", " --dry-run"])
      expect((await run(`node remove ${node}${flags}`)).err).toContain("error CLUSTER_REMOVE_REFUSED");
    const unknown = await run(`node remove ${"0".repeat(64)}`);
    expect([unknown.code, unknown.err.split(":")[0]]).toEqual([4, "error NODE_UNKNOWN_ID"]);
  });

  test("refuses to leave as the last voter", async () => {
    const { run } = await desk();
    const refused = await run("leave");
    expect([refused.code, refused.err.split(":")[0]]).toEqual([1, "error CLUSTER_LEAVE_REFUSED"]);
    expect(await run("leave --dry-run")).toMatchObject({
      code: 1,
      err: expect.stringContaining("CLUSTER_LEAVE_REFUSED"),
    });
    expect((await run("status")).code).toBe(0);
  });

  test("refuses an inspection of its log while it is running", async () => {
    const { run } = await desk();
    expect((await run("wal verify")).err).toContain("error DISK_LOCKED");
  });

  test("exports a chain that verifies only with its cluster id", async () => {
    const { folder, run } = await desk();
    await run("chain export proof.chain");
    const { cluster } = JSON.parse((await run("identity -o json")).out) as { readonly cluster: string };
    expect((await run(`chain verify proof.chain --cluster ${cluster}`)).code).toBe(0);
    const bytes = readFileSync(join(folder, "proof.chain"));
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    writeFileSync(join(folder, "forged.chain"), bytes);
    const forged = await run(`chain verify forged.chain --cluster ${cluster} -o json`);
    expect([forged.code, (JSON.parse(forged.out) as { readonly ok: boolean }).ok]).toEqual([1, false]);
    expect((await run("chain verify proof.chain")).err).toContain("CLI_MISSING_FLAG");
  });

  test("exports its signed chain as CBOR and JSON, which convert into each other", async () => {
    const { folder, run } = await desk();
    const { node, cluster } = JSON.parse((await run("identity -o json")).out) as Record<"node" | "cluster", string>;
    await run(`formation propose cordon ${node}`);
    const written = await run("chain export -o a.chain");
    expect(written).toMatchObject({ code: 0, err: "" });
    expect(written.out).toMatch(
      /^\d+ bytes written to a\.chain\nverify with: revoada chain verify a\.chain --cluster /,
    );
    expect(await run("chain export --format json --to 1 -o a.json")).toMatchObject({ code: 0, err: "" });
    for (const file of ["a.chain", "a.json"]) {
      const verdict = await run(`chain verify ${file} --cluster ${cluster} --exporter ${node} --json --jobs 2`);
      expect(verdict).toMatchObject({ code: 0, err: "" });
      expect(JSON.parse(verdict.out)).toMatchObject({ kind: "chain", ok: true, export: { exporter: node, from: 1 } });
    }
    expect((await run(`chain verify a.chain --cluster ${cluster}`)).out).toMatch(
      new RegExp(`exported +by ${node} at `),
    );
    expect((await run("chain convert a.json --format cbor -o b.chain")).code).toBe(0);
    expect((await run("chain convert b.chain --format json -o b.json")).code).toBe(0);
    const [made, again] = ["a.json", "b.json"].map((file) => readFileSync(join(folder, file), "utf8"));
    expect(again).toBe(made);
    writeFileSync(join(folder, "c.json"), made?.replace('"to":', '"to":1') ?? "");
    const forged = await run(`chain verify c.json --cluster ${cluster}`);
    expect([forged.code, forged.out]).toEqual([1, expect.stringContaining("bad-export")]);
  });

  test("refuses an export with no destination, two destinations, or a nonexistent range", async () => {
    const { folder, run } = await desk();
    expect((await run("chain export")).err).toContain("CLI_MISSING_FLAG");
    expect((await run("chain export a.chain -o b.chain")).err).toContain("CLI_INVALID_VALUE");
    expect((await run("chain export -o a.chain --to 999999")).err).toContain(
      "CHAIN_INVALID: unproven at height 999999",
    );
    expect((await run("chain export -o a.chain --from 0")).err).toContain("CLI_INVALID_VALUE");
    writeFileSync(join(folder, "text"), "no chain");
    expect((await run("chain convert text --format json -o a.json")).err).toContain("text is not a signed export");
    expect((await run("chain convert text -o a.json")).err).toContain("CLI_MISSING_FLAG");
  });
});
