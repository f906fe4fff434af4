import type { Tone } from "../src/protocol.ts";
import { counted, day, isTroubled, size, timeOfDay } from "./format.ts";
import type { ClusterProps } from "./parts.tsx";

function Tile(props: { readonly name: string; readonly value: string; readonly note: string; readonly tone: Tone }) {
  return (
    <div>
      <dt>{props.name}</dt>
      <dd class="figure">{props.value}</dd>
      <dd class={`dot ${props.tone}`}>{props.note}</dd>
    </div>
  );
}

/** The cluster at a glance. */
export function Tiles({
  cluster: { machines, programs },
  summary: { stale, backup, maySeeBackup, unread },
}: ClusterProps) {
  const down = machines.filter(({ isAlive }) => !isAlive).length;
  const voters = machines.filter(({ replica }) => replica === "voter");
  const voting = voters.filter(({ isAlive }) => isAlive).length;
  const spare = voting - Math.floor(voters.length / 2) - 1;
  const hasQuorum = !stale && spare >= 0;
  const troubled = programs.filter(isTroubled).length;
  return (
    <dl class="tiles panel">
      <Tile
        name="Machines up"
        value={`${machines.length - down} of ${machines.length}`}
        note={down > 0 ? `${down} down` : "all answer"}
        tone={down > 0 ? "bad" : "good"}
      />
      <Tile
        name="Voters up"
        value={`${voting} of ${voters.length}`}
        note={hasQuorum ? `quorum, ${spare || "none"} to spare` : "no quorum"}
        tone={hasQuorum ? (voting < voters.length ? "warning" : "good") : "bad"}
      />
      {!unread.includes("programs") && (
        <Tile
          name="Programs"
          value={String(programs.length)}
          note={stale ? "stale" : troubled > 0 ? counted(troubled, "problem") : "no problems"}
          tone={stale || troubled > 0 ? "warning" : "good"}
        />
      )}
      {maySeeBackup && !unread.includes("backup") && (
        <Tile
          name="Last backup"
          value={backup?.last ? day(backup.last.finishedMs) : "None"}
          note={
            backup?.problem
              ? "needs attention"
              : backup?.last
                ? `at ${timeOfDay(backup.last.finishedMs)}, ${size(backup.last.bytes)}`
                : backup
                  ? "none yet"
                  : "not set up"
          }
          tone={backup?.problem ? "bad" : backup?.last ? "good" : "idle"}
        />
      )}
    </dl>
  );
}
