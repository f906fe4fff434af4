/** TCP connections whose first packet has no answer yet. */
import type { Rules } from "./service-rules.ts";

/** The `conntrack` filter of all attempts. */
export const attemptFilter = "-p tcp --state SYN_SENT";

/** A line has the original addresses and ports, and then those of a reply. */
const attemptLine = / dst=(\S+) sport=\d+ dport=(\d+) .*? src=(\S+) /g;

/**
 * Filters for the attempts of a listing that lead elsewhere than the rules now would. The kernel keeps the first destination of an attempt for two
 * minutes: for the client's repetitions, and for any later connection from the same port.
 */
export function staleAttempts(listing: string, targets: Rules["targets"]): readonly string[] {
  const filters = new Set<string>();
  for (const [, frontend = "", port, backend = ""] of listing.matchAll(attemptLine)) {
    // An attempt that nothing has translated may be for another host's port of the same number.
    const ofNodePort = backend === frontend ? undefined : targets.get(`tcp . ${port}`);
    const present = targets.get(`${frontend} . tcp . ${port}`) ?? targets.get(frontend) ?? ofNodePort;
    if (present?.includes(backend) === false)
      filters.add(`${attemptFilter} --orig-dst ${frontend} --reply-src ${backend}`);
  }
  return [...filters];
}
