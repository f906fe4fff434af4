import { type Calendar, nextElapseMs } from "../unit-file/calendar.ts";
import type { Settings } from "../unit-file/settings.ts";
import { fail, type MachineContext, type UnitMachine } from "./machine.ts";
import { isDown, type Unit } from "./unit.ts";

type View = Pick<MachineContext, "table" | "state">;

/** When an `OnCalendar=` setting of a started timer is due next. */
export function calendarDueMs({ state }: Unit, calendar: Calendar): number | undefined {
  const baseMs = state.lastTriggerMs ?? state.times.InactiveExit;
  return baseMs === undefined ? undefined : nextElapseMs(calendar, baseMs);
}

/** When an `On…Sec=` setting of a started timer is due next. */
export function intervalDueMs(
  view: View,
  timer: Unit,
  { key, spanMs }: Settings["intervals"][number],
): number | undefined {
  const { lastTriggerMs = 0, times } = timer.state;
  if (times.InactiveExit === undefined || spanMs === Infinity) return undefined;
  if (key.startsWith("OnUnit")) {
    const triggered = view.table.related(timer, "Triggers")[0]?.state.times;
    const baseMs = Math.max(
      triggered?.[key === "OnUnitActiveSec" ? "InactiveExit" : "InactiveEnter"] ?? 0,
      lastTriggerMs,
    );
    return baseMs === 0 ? undefined : baseMs + spanMs;
  }
  const dueMs = (key === "OnActiveSec" ? times.InactiveExit : view.state.bootMs) + spanMs;
  return lastTriggerMs >= Math.max(dueMs, times.InactiveExit) ? undefined : dueMs;
}

/** Derived from stored state, so that a manager that takes over picks the same delay. */
function randomDelayMs({ name, state, settings }: Unit): number {
  const seed = settings.FixedRandomDelay ? name : `${state.lastTriggerMs} ${state.invocationId}`;
  const hash = [...seed].reduce((sum, letter) => Math.imul(sum ^ letter.charCodeAt(0), 0x0100_0193), 0x811c_9dc5);
  return ((hash >>> 0) / 2 ** 32) * settings.RandomizedDelaySec;
}

/** systemd.timer(5). The time of a trigger is stored with the job that it queues, so no time fires twice. */
export function timerMachine(context: MachineContext, timer: Unit): UnitMachine {
  const { state, settings, name } = timer;
  const { stamps } = context.state;
  const wait = (): void => {
    const dueMs = Math.min(
      ...settings.calendars.map((calendar) => calendarDueMs(timer, calendar) ?? Infinity),
      ...settings.intervals.map((interval) => intervalDueMs(context, timer, interval) ?? Infinity),
    );
    const remains = settings.RemainAfterElapse || settings.intervals.some(({ key }) => key.startsWith("OnUnit"));
    if (dueMs === Infinity) context.enter(timer, remains ? "elapsed" : "dead");
    else context.enter(timer, "waiting", dueMs + randomDelayMs(timer) - context.nowMs);
  };
  return {
    start() {
      const stampMs = settings.Persistent ? stamps[name] : undefined;
      if (stampMs === undefined) delete state.lastTriggerMs;
      else state.lastTriggerMs = stampMs;
      if (settings.Persistent) stamps[name] ??= context.nowMs;
      state.times.InactiveExit = context.nowMs;
      wait();
    },
    stop: () => context.enter(timer, "dead"),
    onTimeout() {
      const [triggered] = context.table.related(timer, "Triggers");
      if (triggered === undefined || context.tryEnqueue(triggered, "start") === undefined)
        return fail(context, timer, "resources");
      triggered.state.activation = [`TRIGGER_UNIT=${name}`, `TRIGGER_TIMER_REALTIME_USEC=${context.nowMs * 1000}`];
      state.lastTriggerMs = context.nowMs;
      if (settings.Persistent) stamps[name] = context.nowMs;
      context.enter(timer, "running");
    },
    onTriggeredChange(triggered) {
      if (state.sub !== "running" || (isDown(triggered.active) && triggered.state.job === undefined)) wait();
    },
  };
}
