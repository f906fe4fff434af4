/** The types of events/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const eventsV1: string = String.raw`
Event object
 metadata 1 meta.v1.ObjectMeta always
 eventTime 2 MicroTime required
 series 3 *EventSeries
 reportingController 4 string
 reportingInstance 5 string
 action 6 string
 reason 7 string
 regarding 8 core.v1.ObjectReference always
 related 9 *core.v1.ObjectReference
 note 10 string
 type 11 string
 deprecatedSource 12 core.v1.EventSource always
 deprecatedFirstTimestamp 13 Time always
 deprecatedLastTimestamp 14 Time always
 deprecatedCount 15 int32
EventList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Event required
EventSeries atomic
 count 1 int32 required
 lastObservedTime 2 MicroTime required
`;
