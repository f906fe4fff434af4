import { type IncidentVerdict, portableVerifier, verifyIncident } from "@revoada/attest-blake3/verify";
import type { ClusterId, Incident } from "@revoada/fabric";
import { describeIncident, type IncidentText } from "@revoada/fabric/formation";
import { useState } from "preact/hooks";
import type { RowState, Summary } from "../src/protocol.ts";
import { reasonOf, request } from "./client.ts";
import { day, exactTime, sentence, timeOfDay, timeZone } from "./format.ts";
import { useAttempts } from "./hooks.ts";
import { Advice, type ClusterProps, Empty, Heading, State, usePaged, Why } from "./parts.tsx";

type Proof = RowState & Pick<IncidentVerdict, "proven">;

const startOf = ({ lostMs, noticedMs, blocks }: Incident): number =>
  lostMs ?? noticedMs ?? blocks[0]?.timeMs ?? Date.now();

function conditionOf({ state, needs }: Incident): RowState {
  return needs ? { state: "needs you", tone: "bad" } : { state, tone: state === "over" ? "idle" : "warning" };
}

function proofOf({ state, message, proven }: IncidentVerdict): Proof {
  if (state === "verified") return { proven, tone: "good", state: `${message} in this browser` };
  if (state === "invalid") return { proven, tone: "bad", state: "does not verify", why: sentence(message) };
  return { proven, tone: "warning", state, why: sentence(message) };
}

/** Fetches and checks the signatures. A verdict holds only for the blocks that it was reached for. */
function useProof(incident: Incident, clusterId: ClusterId | undefined): Proof {
  const key = JSON.stringify([clusterId, incident.nodes, incident.blocks]);
  const [last, setLast] = useState<Proof & { readonly key: string }>();
  useAttempts(key, async (signal) => {
    if (clusterId === undefined || incident.blocks.length === 0) return true;
    try {
      const response = await request(`evidence?${new URLSearchParams({ incident: incident.id })}`, {});
      const evidence = new Uint8Array(await response.arrayBuffer());
      if (!signal.aborted)
        setLast({ key, ...proofOf(verifyIncident(incident, evidence, clusterId, portableVerifier())) });
      return true;
    } catch (error) {
      if (!signal.aborted) setLast({ key, proven: [], tone: "warning", state: "not verified", why: reasonOf(error) });
      return false;
    }
  });
  if (last?.key === key) return last;
  return { proven: [], tone: "idle", state: incident.blocks.length === 0 ? "observed, not signed" : "verifying" };
}

function Steps({ steps, proven }: Pick<IncidentText, "steps"> & Pick<Proof, "proven">) {
  return (
    <ol class="steps">
      {steps.map(({ text, atMs, block }, place) => {
        const isProven = block !== undefined && proven.includes(block.height);
        return (
          <li key={place} class={isProven ? "good" : "idle"}>
            <code class="muted">{atMs !== undefined && exactTime(atMs)}</code>
            <span class="step">{text}</span>
            <small title={block && `${block.reason}\n${block.hash}`}>
              {block ? (
                <>
                  block {block.height} <code>{block.hash.slice(0, 12)}</code> {isProven ? "verified" : "not verified"}
                </>
              ) : (
                "observed"
              )}
            </small>
          </li>
        );
      })}
    </ol>
  );
}

function Entry({
  incident,
  summary,
  isOpen,
}: {
  readonly incident: Incident;
  readonly summary: Summary;
  readonly isOpen: boolean;
}) {
  const text = describeIncident(incident, timeOfDay);
  const proof = useProof(incident, summary.health?.clusterId);
  return (
    <details class="incident panel" open={isOpen}>
      <summary>
        <span class="story">{text.summary}</span>
        {incident.needs?.map((need) => (
          <span key={need} class="muted">
            <Advice text={need} />
          </span>
        ))}
        <span class="chips">
          <State of={conditionOf(incident)} />
          <State of={proof} />
          <small>{day(startOf(incident))}</small>
        </span>
      </summary>
      <Steps steps={text.steps} proven={proof.proven} />
      <Why text={incident.nextLoss && sentence(`at its end: ${incident.nextLoss}`)} />
      <Why text={proof.why} />
      {incident.isLocal && <Why text={`Seen by ${summary.node} alone, which may itself be cut off.`} />}
    </details>
  );
}

interface ListProps {
  readonly incidents: readonly Incident[];
  readonly summary: Summary;
  /** Only one, and closed: the latest that needs a person, else that is not over, else the latest. */
  readonly isBrief?: boolean;
}

export function IncidentList({ incidents, summary, isBrief = false }: ListProps) {
  const rank = ({ state, needs }: Incident): number => (isBrief ? Number(!needs) + Number(state === "over") : 0);
  const [shown, more] = usePaged(
    incidents.toSorted((one, other) => rank(one) - rank(other) || startOf(other) - startOf(one)),
    isBrief ? 1 : 10,
  );
  return (
    <>
      {shown.map((one, place) => (
        <Entry key={one.id} incident={one} summary={summary} isOpen={place === 0 && !isBrief} />
      ))}
      {!isBrief && more}
    </>
  );
}

export function Incidents({ cluster: { incidents }, summary }: ClusterProps) {
  return (
    <>
      <Heading title="What happened" />
      {incidents.length === 0 && !summary.unread.includes("incidents") && (
        <Empty>No loss of a machine or of the quorum is on record.</Empty>
      )}
      <IncidentList incidents={incidents} summary={summary} />
      <p class="muted">
        This browser checks the voters' signatures under each block against the cluster id{" "}
        <code>{summary.health?.clusterId}</code>. Names, programs and observed times are not signed. Time zone:{" "}
        {timeZone}.
      </p>
    </>
  );
}
