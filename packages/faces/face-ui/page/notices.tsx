import type { AppRow, ClusterTables } from "../src/protocol.ts";
import { worstFirst } from "./app-states.ts";
import { linkTo, sentence, when } from "./format.ts";
import type { Outage } from "./hooks.ts";
import { Advice, type ClusterProps, Notice } from "./parts.tsx";

const maxListed = 3;

export function OutageNotice({
  outage,
  cluster,
}: {
  readonly outage: Outage;
  readonly cluster: ClusterTables | undefined;
}) {
  const node = cluster?.summary[0]?.node ?? "The node";
  const others = (cluster?.machines ?? []).filter(
    ({ name, isAlive, servesPage }) => servesPage && isAlive && name !== node,
  );
  return (
    <Notice tone="bad" title={outage.refusal ?? `${node}, which serves this page, does not answer.`}>
      <p>{cluster && `All that you see is from ${when(outage.sinceMs)}. `}The page reconnects by itself.</p>
      {others.length > 0 && (
        <p>
          Or run <code>revoada ui</code> on{" "}
          {others
            .slice(0, maxListed)
            .map(({ name }) => name)
            .join(" or ")}
          .
        </p>
      )}
    </Notice>
  );
}

function Problems({ of }: { readonly of: readonly string[] }) {
  return (
    <>
      {of.map((problem) => (
        <p key={problem}>
          <Advice text={sentence(problem)} />
        </p>
      ))}
    </>
  );
}

/** Muting silences messages only, so a muted app is named too. */
function DownApps({ apps }: { readonly apps: readonly AppRow[] }) {
  const down = apps.filter(({ state }) => state === "down").toSorted(worstFirst);
  const lines = down.map(
    ({ name, planned, why }) => `${name} is down${planned ? ` during ${planned}` : ""}${why ? `: ${why}` : ""}`,
  );
  const [first, ...others] = lines.slice(0, maxListed);
  if (first === undefined) return null;
  return (
    <Notice tone="bad" title={first}>
      {others.map((line) => (
        <strong key={line}>
          <Advice text={line} />
        </strong>
      ))}
      {lines.length > maxListed && <a href={linkTo("apps")}>{lines.length - maxListed} more</a>}
    </Notice>
  );
}

export function ClusterNotices({ cluster: { apps }, summary: { node, stale, health, unread } }: ClusterProps) {
  const problems = health?.problems ?? [];
  return (
    <>
      <DownApps apps={apps} />
      {stale && (
        <Notice tone="bad" title={`${node} reaches no quorum${stale.sinceMs ? ` since ${when(stale.sinceMs)}` : ""}.`}>
          <p>
            <b>Stale:</b> roles, votes, programs, volumes, addresses, backups and access rights.
          </p>
          <p>
            <b>Live:</b> which machines answer, their load, and logs.
          </p>
          <p>
            <b>What to do:</b> {sentence(stale.remedy)}
          </p>
        </Notice>
      )}
      {!stale && problems.length > 0 && (
        <Notice tone="warning" title={sentence(problems[0] ?? "")}>
          <Problems of={problems.slice(1, maxListed)} />
          {problems.length > maxListed && (
            <details>
              <summary>{problems.length - maxListed} more</summary>
              <Problems of={problems.slice(maxListed)} />
            </details>
          )}
        </Notice>
      )}
      {health?.upgrade && <Notice tone="idle" title={sentence(health.upgrade)} />}
      {unread.length > 0 && (
        <Notice tone="warning" title={`Missing or old, until ${node} has read them: ${unread.join(", ")}.`} />
      )}
    </>
  );
}
