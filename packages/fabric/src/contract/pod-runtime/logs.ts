import { check, equal, rejects } from "../case.ts";
import { allFrames, type Body, endOf, logOf, pod, runToEnd, textOn } from "./kit.ts";

const signal = (): AbortSignal => new AbortController().signal;

export const logCases: Readonly<Record<string, Body>> = {
  async "both streams are kept apart, including an unterminated last line"(fixture) {
    await runToEnd(fixture, fixture.shell("main", "echo one; echo oops >&2; printf two"));
    // containerd terminates the last line.
    equal(
      (await logOf(fixture, "main")).replace(fixture.runtime.manifest.images ? /\n$/ : "", ""),
      "one\ntwo",
      "standard output",
    );
    equal(await logOf(fixture, "main", "stderr"), "oops\n", "error output");
  },

  async "the last lines are those that were asked for"(fixture) {
    await runToEnd(fixture, fixture.shell("main", "for i in 1 2 3 4 5; do echo line $i; done"));
    const read = fixture.runtime.logs(pod.id, "main", { tailLines: 2 }, signal());
    equal(textOn("stdout", await allFrames(fixture, read)), "line 4\nline 5\n", "output");
  },

  async "a time stands before each line where it is asked for"(fixture) {
    await runToEnd(fixture, fixture.shell("main", "echo one; echo two"));
    const read = fixture.runtime.logs(pod.id, "main", { timestamps: true }, signal());
    const text = textOn("stdout", await allFrames(fixture, read));
    check(/^(\d{4}-\d\d-\d\dT[\d:.]+Z (one|two)\n){2}$/.test(text), `unexpected lines: ${JSON.stringify(text)}`);
  },

  async "following continues until the program ends, and misses nothing"(fixture) {
    const { runtime, time } = fixture;
    const spec = fixture.shell("main", "for i in 1 2 3 4 5 6 7 8 9; do echo $i; sleep 0.01; done");
    await runtime.prepare(pod);
    const end = endOf(runtime, spec);
    await runtime.start(pod.id, spec);
    const frames = await allFrames(fixture, runtime.logs(pod.id, "main", { follow: true }, signal()));
    equal(textOn("stdout", frames), "1\n2\n3\n4\n5\n6\n7\n8\n9\n", "output");
    await time.run(end);
  },

  async "the run before the current one keeps its logs"(fixture) {
    await runToEnd(fixture, fixture.shell("main", "echo first"));
    await runToEnd(fixture, { ...fixture.shell("main", "echo second"), run: 1 });
    equal(await logOf(fixture, "main"), "second\n", "current run");
    equal(await logOf(fixture, "main", "stdout", { previous: true }), "first\n", "previous run");
  },

  async "logs of a program that never ran reject"(fixture) {
    await fixture.runtime.prepare(pod);
    const read = allFrames(fixture, fixture.runtime.logs(pod.id, "main", {}, signal()));
    await rejects(read, ["RUNTIME_NOT_RUNNING"], "logs");
  },
};
