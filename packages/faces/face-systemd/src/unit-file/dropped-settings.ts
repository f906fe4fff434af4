import { type Definition, privilegesOf } from "./definition.ts";

/** These concern the journal, accounting, terminals, or a machine's boot and sleep, or they only tune. */
const harmless = new RegExp(
  `^(${String.raw`\w+Accounting Log(ExtraFields|Namespace|RateLimit\w+) Syslog\w+ TTY(Columns|Rows|Reset|VHangup|VTDisallocate) Utmp\w+
    Startup\w+ BusName TimeoutCleanSec TimerSlackNSec CPUQuotaPeriodSec RuntimeRandomizedExtraSec SystemCallLog WakeSystem
    \w*RebootArgument DeferAcceptSec KeepAlive\w+ (Receive|Send)Buffer PipeSize TCPCongestion`.replaceAll(
    /\s+/g,
    "|",
  )})=$`,
);

/** The settings that would limit, protect or change a unit, and are not enforced. The prefixes `+` and `!` work on some nodes. */
export function droppedSettings({ notEnforced }: Pick<Definition, "notEnforced">): readonly string[] {
  return notEnforced.filter((entry) => !entry.startsWith(privilegesOf) && !harmless.test(entry));
}

/** Why a unit with such settings is refused. */
export function droppedSettingsError(definition: Pick<Definition, "notEnforced">): string | undefined {
  const names = droppedSettings(definition).join(", ");
  return names === "" ? undefined : `the cluster cannot enforce ${names}`;
}
