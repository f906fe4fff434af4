import type { AppRow, Tone } from "../src/protocol.ts";
import { appTones, stateName, worstFirst } from "./app-states.ts";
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

function AppsTile({ apps, isUnknown }: { readonly apps: readonly AppRow[]; readonly isUnknown: boolean }) {
  if (isUnknown) return <Tile name="Apps" value={String(apps.length || "–")} note="not known" tone="warning" />;
  const states = [...Map.groupBy(apps.toSorted(worstFirst), ({ state }) => state)];
  const note = states.slice(0, 2).map(([state, { length }]) => `${length} ${stateName(state)}`);
  const tone = appTones[states[0]?.[0] ?? "stopped"];
  return <Tile name="Apps" value={String(apps.length)} note={note.join(", ") || "none"} tone={tone} />;
}

/** The cluster at a glance. */
export function Tiles({
  cluster: { apps, machines, programs },
  summary: { stale, backup, maySeeBackup, unread, appsUnknown },
}: ClusterProps) {
  const down = machines.filter(({ isAlive }) => !isAlive).length;
  const voters = machines.filter(({ replica }) => replica === "voter");
  const voting = voters.filter(({ isAlive }) => isAlive).length;
  const spare = voting - Math.floor(voters.length / 2) - 1;
  const hasQuorum = !stale && spare >= 0;
  const troubled = programs.filter(isTroubled).length;
  return (
    <dl class="tiles panel">
      <AppsTile apps={apps} isUnknown={appsUnknown !== undefined} />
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
