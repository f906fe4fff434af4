import type { OverviewBackup, OverviewVolume } from "@revoada/fabric";
import type { Tone } from "../src/protocol.ts";
import { compareText, sentence, size, when } from "./format.ts";
import { type ClusterProps, Empty, Facts, Heading, MachineLink, Notice, State, Table, Why } from "./parts.tsx";

const volumeTones: Readonly<Record<string, Tone>> = { bound: "good", "node down": "bad", "node gone": "bad" };

function copiesText({ copies }: OverviewVolume): string | undefined {
  const texts = copies?.map(
    ({ node, ageMs }) => `${node}: ${ageMs === undefined ? "none yet" : `${Math.ceil(ageMs / 1000)} s old`}`,
  );
  return texts?.length === 0 ? "none" : texts?.join(", ");
}

function Backup({ backup }: { readonly backup: OverviewBackup | undefined }) {
  if (backup === undefined)
    return (
      <Empty>
        Backups are not set up. See <code>revoada backup --help</code>.
      </Empty>
    );
  const { last, schedule = "none", problem } = backup;
  return (
    <>
      {problem && <Notice tone="bad" title={sentence(problem)} />}
      <Facts
        of={{
          Finished: last ? when(last.finishedMs) : "never",
          Size: last && size(last.bytes),
          Id: last?.id,
          Schedule: schedule,
        }}
      />
    </>
  );
}

export function Volumes({ cluster: { volumes }, summary }: ClusterProps) {
  return (
    <>
      <Heading title="Volumes" />
      <Table
        rows={volumes.toSorted((one, other) => compareText(one.id, other.id))}
        empty="There are no volumes that your roles let you list."
        columns={{
          Name: ({ name }) => name,
          State: ({ state, reason }) => (
            <>
              <State of={{ state, tone: volumeTones[state] ?? "warning" }} />
              <Why text={reason} />
            </>
          ),
          Namespace: ({ namespace }) => namespace,
          Kind: ({ kind }) => kind,
          Capacity: ({ capacityBytes }) => capacityBytes !== undefined && size(capacityBytes),
          Machine: ({ node }) => <MachineLink name={node} summary={summary} />,
          ...(volumes.some(({ copies }) => copies !== undefined) && { "Standby copies": copiesText }),
          "Used by": ({ users }) => users.join(", "),
        }}
      />
      {summary.maySeeBackup && !summary.unread.includes("backup") && (
        <>
          <h2>Last backup</h2>
          <Backup backup={summary.backup} />
        </>
      )}
    </>
  );
}

export function Addresses({ cluster: { addresses }, summary }: ClusterProps) {
  return (
    <>
      <Heading title="Floating addresses" />
      <Table<(typeof addresses)[number]>
        rows={addresses.toSorted((one, other) => compareText(one.id, other.id))}
        empty="No Service that your roles let you list has a floating address."
        columns={{
          Address: ({ address }) => address,
          For: ({ users }) => users.join(", "),
          ...(summary.maySeeMachines && {
            State: ({ holder, problem }) => (
              <>
                <State
                  of={
                    holder ? { state: "held", tone: problem ? "warning" : "good" } : { state: "not held", tone: "bad" }
                  }
                />
                <Why text={problem} />
              </>
            ),
            Machine: ({ holder }) => <MachineLink name={holder} summary={summary} />,
          }),
        }}
      />
    </>
  );
}
