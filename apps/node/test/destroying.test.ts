/** One rule for destroying: say what is lost and its last backup, and ask. Without a terminal, refuse unless `--yes`. */
import { describe, expect, test } from "vitest";
import { commandName, type CommandSpec } from "../src/cli/command.ts";
import { commands } from "../src/cli/commands.ts";
import { clientFlags } from "../src/cli/commands/common.ts";
import { confirmLoss, type Loss, yesFlag } from "../src/cli/losses.ts";
import { lostWith, restoreText } from "../src/cli/node-losses.ts";
import { runCli } from "../src/cli/run.ts";
import { captureIo, type CaptureOptions } from "./helpers.ts";

const list = (text: string): readonly string[] => text.split(/,\s+/);

/** Each calls `confirmLoss` before it destroys anything. */
const destroying =
  list(`backup configure, backup delete, backup fetch, backup restore, compose discard, compose down, compose rollback,
  compose undelete, content rm, delete, image prune, image rm, leave, node remove, recover, reset, service remove,
  snapshot restore, volume convert, volume copy, volume discard, volume failover, volume fetch, volume rollback, wal repair`);

const harmless = {
  "only reads": list(`address list, apps, apps show, audit show, audit verify, backup files, backup list, backup status,
    backup verify, chain pending, chain show, chain verify, completion, compose convert, compose files, compose history,
    compose logs, compose ls, compose ps, config schema, config show, config validate, content ls, content providers,
    content stat, credential authority, credential list, credential status, describe, df, doctor, duty list, encryption status,
    formation, formation explain, get, health, https status, identity, image ls, image registry, incidents, lease list,
    lease timetolive, list, logs, network check, notify list, operator list, reboot status, risk list, snapshot list, status,
    strategy show, token list, version, volume files, volume history, volume ls, wait, wal inspect, wal verify, watch, what-if`),
  "adds something, or keeps a copy of what it moves": list(`backup create, chain archive, chain cosign, compose export,
    compose pull, content pin, credential create, encryption import, encryption rotate, image token, init, join, key create,
    kubeconfig, lease grant, notify test, operator create, service install, token create, ui, up, volume move, volume snapshot,
    volume verify`),
  "writes what the user gives to where the user says": list(`apply, chain checkpoint, chain convert, chain export,
    chain prove, compose cp, content add, content get, image import, snapshot save`),
  "changes settings, rights or roles": list(`address set, apps mute, apps unmute, credential retire,
    credential revoke, credential rotate, formation propose, formation switch-topology, https disable, https enable, https retry,
    key rotate, manifest, network-policy enforce, network-policy pause, node restrict, notify add, notify remove, operator enrol,
    operator revoke, operator rotate, reboot window, reload, risk accept, risk unaccept, strategy apply, token revoke`),
  "starts or stops work, and keeps the data or refuses":
    list(`backup cancel, compose restart, compose start, compose stop,
    compose up, reboot, reboot cancel, service upgrade`),
  "runs the user's own program": list("call, compose exec, compose run, exec, systemctl"),
  "ends what was meant to be temporary": list("content gc, content unpin, lease keep-alive, lease revoke"),
};

test("every command is classed: it can destroy data and takes --yes, or it has a reason not to ask", () => {
  expect(commands.map(commandName).toSorted()).toEqual([...destroying, ...Object.values(harmless).flat()].toSorted());
  const withYes = commands.filter(({ flags }) => flags.includes(yesFlag));
  expect(withYes.map(commandName).toSorted()).toEqual(destroying);
});

describe("a command that is about to destroy data", () => {
  const twoHoursAgo = { id: "3f9a61c2d0", startedMs: Date.now() - 7_200_000 };
  const data: readonly Loss[] = [
    { what: "shop/db", backup: twoHoursAgo },
    { what: "shop/cache", backup: "none" },
  ];
  const said = /^this deletes:\n {2}shop\/db: last backup 2 ?h.* old \(3f9a61c2d0\)\n {2}shop\/cache: NO BACKUP\n/;
  const typing = (answer: string): CaptureOptions => ({
    isTerminal: true,
    isInteractive: true,
    stdin: [Buffer.from(answer)],
  });

  async function wipe(words: readonly string[], options: CaptureOptions = {}, losses = data) {
    let isDone = false;
    const command: CommandSpec = {
      path: ["wipe"],
      summary: "",
      flags: [yesFlag, ...clientFlags],
      examples: [],
      async run(invocation) {
        await confirmLoss(invocation, { heading: "this deletes", losses }, "Delete?");
        isDone = true;
      },
    };
    const io = captureIo(options);
    return { code: await runCli(["wipe", ...words], [command], io), err: io.err(), isDone };
  }

  test.each([
    ["y\n", true],
    ["YES\n", true],
    ["\n", false],
    ["no\n", false],
    ["yes, but\n", false],
  ])("says what is lost and its last backup, and takes the answer %j", async (answer, isDone) => {
    const result = await wipe([], typing(answer));
    expect(result).toMatchObject({ code: isDone ? 0 : 1, isDone, err: expect.stringMatching(said) });
    expect(result.err).toContain("Delete? [y/N]");
  });

  test.each<[string, CaptureOptions]>([
    ["in a pipe that says yes", { stdin: [Buffer.from("y\n")] }],
    ["if only its output is a terminal", { isTerminal: true, stdin: [Buffer.from("y\n")] }],
    ["if nobody sees the question", { isInteractive: true, stdin: [Buffer.from("y\n")] }],
  ])("refuses %s, and names --yes", async (_, options) => {
    const result = await wipe([], options);
    expect(result).toMatchObject({ code: 1, isDone: false, err: expect.stringMatching(said) });
    expect(result.err).toMatch(/NODE_NOT_CONFIRMED: nothing was changed.*--yes/);
  });

  test("goes on with --yes, and still says what is lost", async () => {
    expect(await wipe(["--yes"], typing("n\n"))).toMatchObject({ isDone: true, err: expect.stringMatching(said) });
  });

  test("does not ask if nothing is lost", async () => {
    expect(await wipe([], {}, [])).toEqual({ code: 0, isDone: true, err: "" });
  });

  test("gives a program its refusal as JSON, with the losses", async () => {
    expect(JSON.stringify(JSON.parse((await wipe(["-o", "json"])).err))).toMatch(/shop\/cache: NO BACKUP.*--yes/);
  });
});

test("the paths of a machine are lost with it, and each that has a backup gets its command", () => {
  const paths = [
    { volume: "attic:/srv/my films", isPath: true, backup: { id: "3f", startedMs: 0 } },
    { volume: "attic:/srv/cache", isPath: true, backup: "none" },
  ] as const;
  expect(lostWith("attic", paths, true).losses.map(({ what }) => what)).toEqual(paths.map(({ volume }) => volume));
  expect(restoreText(paths)).toBe(
    "to restore attic:/srv/my films, run: revoada backup restore 3f --path 'attic:/srv/my films' --node attic=NODE\n",
  );
});
