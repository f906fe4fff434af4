import { withInstance } from "../unit-file/unit-name.ts";
import { fail, type MachineContext, type UnitMachine } from "./machine.ts";
import type { ShimEvent } from "./shim-link.ts";
import type { UnitTable } from "./unit-table.ts";
import { isDown, type Unit } from "./unit.ts";

/** The services that hold a connection of a socket with `Accept=yes`. */
export function connectionsOf(table: UnitTable, socket: Unit): Unit[] {
  return table.all().filter(({ state }) => state.connection?.socket === socket.name);
}

/** Starts the unit behind a socket or path. Returns the result with which the activator fails, if it does. */
function trigger(
  context: MachineContext,
  activator: Unit,
  { value: wasReadyAtOnce }: ShimEvent,
  variables: readonly string[],
): string | undefined {
  const [triggered] = context.table.related(activator, "Triggers");
  if (!activator.admit("Trigger", context.nowMs)) return "trigger-limit-hit";
  const job = triggered && context.tryEnqueue(triggered, "start");
  if (triggered === undefined || job === undefined) return "resources";
  if (wasReadyAtOnce === 1)
    job.dueSinceMs = Math.max(triggered.state.times.StateChange ?? 0, activator.state.times.ActiveEnter ?? 0);
  triggered.state.activation = variables;
  context.enter(activator, "running");
  return undefined;
}

function accept(context: MachineContext, socket: Unit, { value: id, text: peer }: ShimEvent): void {
  const { state, settings } = socket;
  const { accepted = 0, refused = 0 } = state;
  const service = context.table.load(withInstance(settings.Unit, `${accepted}-${state.invocationId?.slice(0, 8)}`));
  const hasRoom = connectionsOf(context.table, socket).length < settings.MaxConnections;
  if (!hasRoom || state.pod === undefined || context.tryEnqueue(service, "start") === undefined) {
    state.refused = refused + 1;
    return socket.send({ op: "close", connection: id });
  }
  const [address, port] = peer.replace(/^::ffff:/, "").split(" ");
  state.accepted = accepted + 1;
  service.state.connection = { socket: socket.name, pod: state.pod.id, id };
  service.state.activation = port === undefined ? [] : [`REMOTE_ADDR=${address}`, `REMOTE_PORT=${port}`];
}

/** systemd.socket(5). The shim in the socket's pod holds the descriptors, and hands them to the service's shim. */
export function socketMachine(context: MachineContext, socket: Unit): UnitMachine {
  const abort = (result: string): void => {
    socket.send({ op: "unlisten" });
    fail(context, socket, result);
  };
  const listen = (): void => {
    socket.send({ op: "poll" });
    context.enter(socket, "listening");
  };
  return {
    start: () => socket.send({ op: "listen" }),
    stop() {
      socket.send({ op: "unlisten" });
      context.enter(socket, "dead");
    },
    onEvent(event) {
      if (event.type === "listening") return listen();
      if (event.type === "failed" && socket.state.job?.runningSinceMs !== undefined) return abort("resources");
      if (socket.state.sub !== "listening") return;
      if (event.type === "connection") return accept(context, socket, event);
      const failure = event.type === "traffic" ? trigger(context, socket, event, []) : undefined;
      if (failure !== undefined) abort(failure);
    },
    onTriggeredChange({ state, active, hasHitStartLimit }) {
      if (hasHitStartLimit && state.job === undefined) abort("service-start-limit-hit");
      else if (state.sub === "running") context.enter(socket, "running");
      else if (isDown(active) && state.job === undefined && socket.state.sub === "running") listen();
    },
  };
}

/** systemd.path(5). */
export function pathMachine(context: MachineContext, path: Unit): UnitMachine {
  const wait = (): void => {
    path.send({ op: "watch" });
    context.enter(path, "waiting");
  };
  return {
    start: wait,
    stop() {
      path.send({ op: "unwatch" });
      context.enter(path, "dead");
    },
    onEvent(event) {
      const { type, text } = event;
      if (type === "failed") return fail(context, path, "resources");
      if (type !== "changed" || path.state.sub !== "waiting") return;
      const failure = trigger(context, path, event, [`TRIGGER_UNIT=${path.name}`, `TRIGGER_PATH=${text}`]);
      if (failure !== undefined) fail(context, path, failure);
    },
    onTriggeredChange({ state, active, hasHitStartLimit }) {
      if (hasHitStartLimit && state.job === undefined) fail(context, path, "unit-start-limit-hit");
      else if (isDown(active) && state.job === undefined && path.state.sub === "running") wait();
    },
  };
}
