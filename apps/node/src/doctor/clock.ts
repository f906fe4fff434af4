import { hasSystemd, outputOf } from "../service/system.ts";
import { failed, type Finding, ok, warning } from "./finding.ts";
import type { Subject } from "./subject.ts";

const remedy = "run an NTP client: apt install systemd-timesyncd && timedatectl set-ntp true";

export function checkClock({ status }: Subject): readonly Finding[] {
  if (status?.clock?.trusted === false) {
    const { aheadMs } = status.clock;
    const offset = `${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? "ahead of" : "behind"}`;
    return [failed(`${offset} the other voters`, remedy)];
  }
  // This is the kernel's flag, so it covers chrony and ntpd too.
  const answer = hasSystemd() ? outputOf("timedatectl", "show", "--value", "--property=NTPSynchronized") : undefined;
  if (answer === "yes") return [ok("synchronized")];
  const state = answer === undefined ? "timedatectl cannot tell whether it is synchronized" : "not synchronized";
  return [warning(`${state}; certificates and tokens depend on it`, remedy)];
}
