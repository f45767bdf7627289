// Says which part of its object an event is about, such as a host or a path, so that nothing has to read its message.

const topicsAnnotation = 'shoal.dev/topics'

/** Annotations are limited in size. No host name is longer than this. */
const longestTopic = 253

const shortened = (topic: string): string => topic.slice(0, longestTopic).replaceAll('\n', ' ')

/** The annotations of an event about these parts. */
export const topicAnnotations = (topics: readonly string[]): Record<string, string> => ({
  [topicsAnnotation]: topics.map(shortened).join('\n'),
})

interface AnnotatedEvent {
  readonly message?: string | undefined
  readonly metadata: { readonly annotations?: { readonly [key: string]: string } | undefined }
}

/** Whether the event is about this part. Nodes up to 0.2.0 name it only as a word of the message. */
export function hasTopic({ message = '', metadata }: AnnotatedEvent, topic: string): boolean {
  const topics = metadata.annotations?.[topicsAnnotation]?.split('\n') ?? message.split(/[.,:]?(?: |$)/)
  return topics.includes(shortened(topic))
}
