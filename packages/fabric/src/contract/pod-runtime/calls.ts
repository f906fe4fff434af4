import { bytesOf, equal, rejects, textOf } from "../case.ts";
import { allFrames, type Body, pod, textOn, untilLogged, untilText } from "./kit.ts";

const sleeper = "echo ready; exec sleep 3600";

export const callCases: Readonly<Record<string, Body>> = {
  async "exec passes input, output and the exit code on"(fixture) {
    const { runtime } = fixture;
    await runtime.prepare(pod);
    await runtime.start(pod.id, { ...fixture.shell("main", sleeper), environment: { COLOUR: "green" } });
    const command = ["sh", "-c", "cat; echo $COLOUR; echo oops >&2; exit 4"];
    await using stream = await runtime.exec(pod.id, "main", { command, stdin: true, tty: false });
    await stream.send({ channel: "stdin", bytes: bytesOf("typed ") });
    await stream.send({ channel: "stdin", bytes: new Uint8Array() });
    const frames = await allFrames(fixture, stream.receive());
    equal(textOn("stdout", frames), "typed green\n", "standard output");
    equal(textOn("stderr", frames), "oops\n", "error output");
    equal(JSON.parse(textOf(frames.at(-1)?.bytes ?? new Uint8Array())), { code: 4 }, "last frame");
  },

  async "a command that exec started ends when its stream is disposed of"(fixture) {
    const { runtime, time } = fixture;
    await runtime.prepare(pod);
    await runtime.start(pod.id, fixture.shell("main", sleeper));
    const command = ["sleep", "3600.75"];
    {
      await using _stream = await runtime.exec(pod.id, "main", { command, stdin: false, tty: false });
      await time.until(() => fixture.processes("3600.75") > 0);
    }
    await time.until(() => fixture.processes("3600.75") === 0);
  },

  async "exec beside a program that does not run rejects"(fixture) {
    await fixture.runtime.prepare(pod);
    const opened = fixture.runtime.exec(pod.id, "main", { command: ["true"], stdin: false, tty: false });
    await rejects(opened, ["RUNTIME_NOT_RUNNING"], "exec");
  },

  async "attach shows what is written from then on, and passes input on"(fixture) {
    const { runtime } = fixture;
    await runtime.prepare(pod);
    const script = 'echo ready; while read -r line; do echo "got $line"; done';
    await runtime.start(pod.id, { ...fixture.shell("main", script), stdin: true });
    await untilLogged(fixture, "main", "ready");
    await using stream = await runtime.attach(pod.id, "main", { stdin: true });
    const read = untilText(fixture, stream.receive(), "got it\n");
    await stream.send({ channel: "stdin", bytes: bytesOf("it\n") });
    await read;
  },

  async "a connection to a port of the pod reaches the program"(fixture) {
    const { runtime, time } = fixture;
    const ports = [{ name: "web", containerPort: 80, protocol: "TCP" as const }];
    const network = await runtime.prepare({ ...pod, ports });
    const port = String(network.ports[0]?.port);
    await runtime.start(pod.id, { ...fixture.echo("main"), environment: { PORT: port } });
    await untilLogged(fixture, "main", "listening");
    await using stream = await time.run(runtime.forward(pod.id, 80));
    await time.run(stream.send({ channel: "stdin", bytes: bytesOf("hello") }));
    await untilText(fixture, stream.receive(), "hello");
  },

  async "a port that the pod does not have rejects"(fixture) {
    await fixture.runtime.prepare(pod);
    await rejects(fixture.runtime.forward(pod.id, 81), ["RUNTIME_NOT_RUNNING"], "forward");
  },

  async "a host port is refused until its pod is released"(fixture) {
    const { runtime } = fixture;
    const given = await runtime.prepare({ ...pod, ports: [{ name: "", containerPort: 80, protocol: "TCP" }] });
    const ports = [{ name: "", containerPort: 80, protocol: "TCP" as const, hostPort: given.ports[0]?.port ?? 0 }];
    await runtime.remove(pod.id);
    await runtime.prepare({ ...pod, ports });
    await rejects(runtime.prepare({ ...pod, id: "second", ports }), ["RUNTIME_PORT_IN_USE"], "prepare");
    equal((await runtime.pods()).length, 1, "pods that are held");
    await runtime.release(pod.id);
    await runtime.prepare({ ...pod, id: "second", ports });
  },
};
