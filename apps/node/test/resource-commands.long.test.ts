import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { silentLogger } from "@revoada/fabric";
import { maxDocumentBytes } from "@revoada/format/internal";
import { startFormingControl } from "@revoada/host/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { desk, type Desk, type Done } from "./desk.ts";

const releases: (() => void | Promise<void>)[] = [];
let folder: string;
let run: Desk["run"];

beforeAll(async () => {
  ({ folder, run } = await desk({}, (undo) => releases.unshift(undo)));
});

afterAll(async () => {
  for (const release of releases) await release();
});

function configMap(name: string, namespace?: string): string {
  const place = namespace === undefined ? "" : `\n  namespace: ${namespace}`;
  return `apiVersion: v1\ndata:\n  a: b\nkind: ConfigMap\nmetadata:\n  name: ${name}${place}\n`;
}

/** Writes files below a directory of the desk, and gives its name. */
function directory(name: string, files: Readonly<Record<string, string | Uint8Array>>): string {
  mkdirSync(join(folder, name), { recursive: true });
  for (const [file, content] of Object.entries(files)) writeFileSync(join(folder, name, file), content);
  return name;
}

/** The names and outcomes of the resources in a table. */
function outcomes({ out }: Done): readonly string[] {
  return out
    .trimEnd()
    .split("\n")
    .slice(1)
    .map((line) => line.split(/ {2,}/).slice(0, 2).join(": "));
}

describe("apply", () => {
  test("applies a directory in one transaction, and skips files of comments", async () => {
    const files = { "1.yaml": configMap("d1"), "2.json": '{"kind":"Rack","name":"d2"}', "3.yaml": "# later\n" };
    const done = await run(`apply -f ${directory("whole", files)}`);
    expect(outcomes(done)).toEqual(["ConfigMap default/d1: created", "Rack d2: created"]);
    const revisions = done.out.match(/\d+$/gm) ?? [];
    expect(new Set(revisions).size).toBe(1);
  });

  test("applies nothing of a directory if one resource cannot be read, and names file, line and resource", async () => {
    const files = { "1.yaml": configMap("half"), "2.yaml": `${configMap("other")}---\napiVersion: v1\nkind: Secret\n` };
    const { code, out, err } = await run(`apply -f ${directory("half", files)}`);
    expect([code, out]).toEqual([2, ""]);
    expect(err).toBe("error FORMAT_INVALID: half/2.yaml:8:1: Secret: metadata.name is missing\n");
    expect((await run("get configmap half")).code).toBe(4);
  });

  test("names the file of a resource that is too large to be stored", async () => {
    // Random text does not compress below the catalog's limit.
    const text = `a: ${randomBytes(4_000_000).toString("base64")}`;
    writeFileSync(join(folder, "large.yaml"), configMap("large").replace("ConfigMap", "Secret").replace("a: b", text));
    const { code, err } = await run("apply -f large.yaml");
    expect(code).toBe(1);
    expect(err).toMatch(/^error CATALOG_TOO_LARGE: large\.yaml: Secret default\/large takes \d+ bytes/m);
  });

  test("applies more resources than fit into one transaction", async () => {
    const shelves = Array.from({ length: 1_024 }, (_, index) => `kind: Shelf\nname: r${index}\n`).join("---\n");
    const done = await run(`apply -f ${directory("many", { "1.yaml": shelves, "2.yaml": "kind: Shelf\nname: last" })}`);
    expect([done.code, outcomes(done).length]).toEqual([0, 1025]);
    expect((await run("get shelf last")).code).toBe(0);
  });

  test("stores a resource of more than a megabyte, as definitions of custom resources are", async () => {
    const text = `a: "${"a text of one field that is described ".repeat(40_000)}"`;
    writeFileSync(join(folder, "definition.yaml"), configMap("definition").replace("a: b", text));
    expect(outcomes(await run("apply -f definition.yaml"))).toEqual(["ConfigMap default/definition: created"]);
    expect((await run("get cm definition")).out).toContain("that is described");
  });

  test("takes the last of several files that hold one resource, and refuses it twice in one file", async () => {
    const files = { "1.yaml": configMap("again"), "2.yaml": configMap("again").replace("a: b", "a: c") };
    expect(outcomes(await run(`apply -f ${directory("again", files)}`))).toEqual(["ConfigMap default/again: created"]);
    expect((await run("get configmap again")).out).toContain("a: c");
    writeFileSync(join(folder, "twice.yaml"), `${configMap("twice")}---\n${configMap("twice")}`);
    expect(await run("apply -f twice.yaml")).toMatchObject({
      code: 1,
      err: "error FACE_DUPLICATE_RESOURCE: twice.yaml: ConfigMap twice is given twice\n",
    });
  });

  test("reads JSON and YAML from a pipe or a file of any name", async () => {
    const json = '{"apiVersion":"v1","kind":"ConfigMap",\n\t"metadata":{"name":"piped"}}{"kind":"Rack","name":"piped"}';
    const stdin = [Buffer.from(json.slice(0, 10)), Buffer.from(json.slice(10))];
    expect(outcomes(await run("apply -f -", { stdin }))).toHaveLength(2);
    writeFileSync(join(folder, "notes.txt"), configMap("notes"));
    expect(outcomes(await run("apply -f notes.txt"))).toEqual(["ConfigMap default/notes: created"]);
  });

  test("puts resources without a namespace into the one that is named, and refuses others", async () => {
    writeFileSync(join(folder, "shop.yaml"), `${configMap("s")}---\nkind: Rack\nname: s\n`);
    expect(outcomes(await run("apply -f shop.yaml -n shop"))).toEqual(["ConfigMap shop/s: created", "Rack s: created"]);
    writeFileSync(join(folder, "pier.yaml"), configMap("s", "pier"));
    expect((await run("apply -f pier.yaml -n shop")).err).toContain("pier.yaml: ConfigMap pier/s belongs to another");
  });

  test.each([
    ["apply", "CLI_MISSING_FLAG"],
    ["apply -f empty", "CLI_NOTHING_TO_APPLY"],
    ["apply -f comments.yaml", "CLI_NOTHING_TO_APPLY"],
    ["apply -f absent.yaml", "CLI_FILE_UNAVAILABLE"],
    ["apply -f huge.yaml", "CLI_FILE_TOO_LARGE"],
  ])("%s is %s", async (line, code) => {
    directory("empty", {});
    writeFileSync(join(folder, "comments.yaml"), "# nothing\n");
    writeFileSync(join(folder, "huge.yaml"), Buffer.alloc(maxDocumentBytes + 1, "#"));
    expect((await run(line)).err).toMatch(new RegExp(`^error ${code}: `));
  });
});

describe("get", () => {
  beforeAll(async () => {
    const resources = [configMap("b", "sorted"), configMap("aa", "sorted"), "kind: Machine\nname: rack-7\n"];
    writeFileSync(join(folder, "get.yaml"), resources.join("---\n"));
    await run("apply -f get.yaml");
  });

  test.each(["ConfigMap aa", "configmaps aa", "cm aa", "CM/aa", "configmap.v1 aa"])("%s finds it", async (words) => {
    expect(await run(`get ${words} -n sorted`)).toMatchObject({
      code: 0,
      out: expect.stringContaining("  name: aa\n  namespace: sorted\n"),
    });
  });

  test("shows a kind as a table that is sorted by text", async () => {
    const { out } = await run("get cm -n sorted");
    expect(out).toMatch(/^NAME   DATA   AGE\naa     1      \S+\nb      1      \S+\n$/);
    expect((await run("get cm -A")).out).toMatch(/^NAMESPACE +NAME/);
    expect((await run("get cm -n sorted -o name")).out).toBe("configmap/aa\nconfigmap/b\n");
  });

  test("gives a list that can be applied again", async () => {
    const { out } = await run("get cm -n sorted -o yaml");
    const stdin = [Buffer.from(out)];
    expect(outcomes(await run("apply -f -", { stdin }))).toEqual([
      "ConfigMap sorted/aa: unchanged",
      "ConfigMap sorted/b: unchanged",
    ]);
  });

  test("finds kinds that only this cluster knows, and names others as unknown", async () => {
    expect((await run("get machines")).out).toMatch(/rack-7/);
    expect((await run("get machine/rack-7")).out).toBe("kind: Machine\nname: rack-7\n");
    expect(await run("list podz")).toMatchObject({
      code: 2,
      err: 'error CLI_UNKNOWN_KIND: unknown kind "podz" (did you mean pods?)\n',
    });
  });

  test("points to other namespaces if this one has no matches", async () => {
    expect((await run("get cm -n nowhere")).err).toBe(
      "no resources found in namespace nowhere; others have some, see -A\n",
    );
  });

  test("streams changes after the table until interrupted", async () => {
    const interrupt = new AbortController();
    const shown = Promise.withResolvers<void>();
    const seen: string[] = [];
    const watching = run("get cm -n watched -w", {
      signal: interrupt.signal,
      onOutput: (text) => {
        seen.push(text);
        shown.resolve();
        if (text.endsWith("deleted\n")) interrupt.abort();
      },
    });
    writeFileSync(join(folder, "watched.yaml"), configMap("w", "watched"));
    await run("apply -f watched.yaml");
    await shown.promise;
    await run("delete -f watched.yaml");
    await watching;
    expect(seen.at(0)).toMatch(/^NAME +DATA +AGE\nw /);
    expect(seen.at(-1)).toBe("ConfigMap watched/w deleted\n");
  });

  test("reports a reset of the watch, and shows the state again", async () => {
    const own = await desk();
    writeFileSync(join(own.folder, "kept.yaml"), configMap("kept"));
    await own.run("apply -f kept.yaml");
    await own.run("snapshot save kept.snapshot");
    const interrupt = new AbortController();
    const listed = Promise.withResolvers<void>();
    let writes = 0;
    const watching = own.run("get cm -w -o name", {
      signal: interrupt.signal,
      onOutput: () => (++writes === 1 ? listed.resolve() : interrupt.abort()),
    });
    await listed.promise;
    await own.run("snapshot restore --yes kept.snapshot");
    expect(await watching).toMatchObject({
      out: "configmap/kept\nconfigmap/kept\n",
      err: "the watch was reset (restored): changes were skipped, the current state follows\n",
    });
  });
});

test.each([
  ["get", "get cm -n get -w -o name"],
  ["watch", "watch cm -n watch"],
])("%s writes the next change only when the last one has been read", async (namespace, line) => {
  const apply = (...names: string[]) => {
    writeFileSync(join(folder, "paced.yaml"), names.map((name) => configMap(name, namespace)).join("---\n"));
    return run("apply -f paced.yaml");
  };
  await apply("p1");
  const interrupt = new AbortController();
  const started = Promise.withResolvers<void>();
  const steps: string[] = [];
  const watching = run(line, {
    signal: interrupt.signal,
    flushed: () => nextTurn().then(() => void steps.push("read")),
    onOutput: (text) => {
      steps.push(text.trimEnd().slice(-2));
      started.resolve();
      if (steps.includes("p3")) interrupt.abort();
    },
  });
  await started.promise;
  await apply("p2", "p3");
  await watching;
  expect(steps).toEqual(["p1", "read", "p2", "read", "p3", "read"]);
});

describe("delete", () => {
  test("deletes a resource once, and only at the given revision", async () => {
    writeFileSync(join(folder, "once.yaml"), configMap("once"));
    const [created] = JSON.parse((await run("apply -f once.yaml -o json")).out) as readonly {
      readonly revision: number;
    }[];
    expect((await run("delete configmap once --if-revision 1")).code).toBe(6);
    expect((await run(`delete configmap once --if-revision ${created?.revision}`)).code).toBe(0);
    expect(await run("delete configmap once")).toMatchObject({
      code: 4,
      err: "error FACE_RESOURCE_NOT_FOUND: ConfigMap default/once not found\n",
    });
  });

  test("deletes the resources in files, continuing past missing ones", async () => {
    writeFileSync(join(folder, "gone.yaml"), ["g1", "g2"].map((name) => configMap(name)).join("---\n"));
    await run("apply -f gone.yaml");
    await run("delete cm/g1");
    const { code, out, err } = await run("delete -f gone.yaml");
    expect([code, out.replace(/\d+\n/, "N\n")]).toEqual([4, "ConfigMap default/g2 deleted at revision N\n"]);
    expect(err).toContain("FACE_RESOURCE_NOT_FOUND");
  });
});

test("a node is named by its name as well as by its id", async () => {
  const { members } = JSON.parse((await run("status -o json")).out) as {
    readonly members: readonly { id: string; name: string }[];
  };
  const [{ id, name } = { id: "", name: "" }] = members;
  const explained = await run(`formation explain ${name} -o json`);
  expect(JSON.parse(explained.out)).toMatchObject({ node: id });
  expect((await run("formation explain nobody")).err).toContain("expected the name of a node, its id");
});

test.each([
  ["REVOADA_DATA_DRI", "REVOADA_DATA_DIR"],
  ["REVOADA_ADMIN_LISTN", "REVOADA_ADMIN_LISTEN"],
])("the misspelt variable %s is refused with the right name", async (name, meant) => {
  const { code, err } = await run("config validate", { environment: { [name]: "x" } });
  expect([code, err]).toEqual([
    2,
    `error CONFIG_INVALID: ${name}: there is no such setting (did you mean ${meant}?)\n`,
  ]);
});

test("other programs' variables with a similar prefix are ignored", async () => {
  const environment = { REVOADA_PORT: "tcp://10.0.0.1:80", REVOADA_SERVICE_HOST: "10.0.0.1", REVOADA_RUN: "1" };
  expect((await run("config validate", { environment })).code).toBe(0);
});

test("a verb of another command is named with it", async () => {
  expect((await run("drain web-1")).err).toContain("did you mean formation propose drain NODE?");
});

test("a node reports that it is waiting for others to found its cluster", async () => {
  const data = join(folder, "forming");
  mkdirSync(data);
  const awaits = (): string => "1 of 3 nodes are there; start the others";
  await using _control = await startFormingControl({ path: join(data, "control.sock"), logger: silentLogger, awaits });
  for (const line of ["status", "get pods"])
    expect(await run(line, { environment: { REVOADA_DATA_DIR: data } })).toEqual({
      code: 5,
      out: "",
      err: `error NODE_FORMING: still forming: ${awaits()}\n`,
    });
});

test("a snapshot brings resources back, and a damaged one changes nothing", async () => {
  writeFileSync(join(folder, "saved.yaml"), configMap("saved"));
  await run("apply -f saved.yaml");
  expect((await run("snapshot save all.snapshot")).code).toBe(0);
  const path = join(folder, "all.snapshot");
  expect(statSync(path).mode & 0o777).toBe(0o600);
  await run("delete configmap saved");
  writeFileSync(join(folder, "cut.snapshot"), readFileSync(path).subarray(0, -1));
  expect((await run("snapshot restore --yes saved.yaml")).err).toContain(": saved.yaml: this is not a snapshot\n");
  expect((await run("snapshot restore --yes cut.snapshot")).err).toMatch(/^error CATALOG_SNAPSHOT_INVALID: /m);
  expect((await run("get configmap saved")).code).toBe(4);
  expect((await run("snapshot restore --yes absent.snapshot")).err).toContain("CLI_FILE_UNAVAILABLE");
  expect((await run("snapshot restore --yes all.snapshot")).code).toBe(0);
  expect((await run("get configmap saved")).out).toMatch(/^ {2}a: b\n.*^ {2}name: saved\n/ms);
});
