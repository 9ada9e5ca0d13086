// kafkajs does what StockClientsIT asks of every client: stock_kafkajs.js BOOTSTRAP TOPIC CODEC...
const { Kafka, CompressionTypes, logLevel } = require('kafkajs')
const until = require('./until')

const [bootstrap, topic, ...codecs] = process.argv.slice(2)
const PARTITIONS = 3
const PER_CODEC = 30
const kafka = new Kafka({ clientId: 'stock', brokers: [bootstrap], logLevel: logLevel.ERROR, ...JSON.parse(process.env.CLIENT_SECURITY ?? '{}') })

const main = async () => {
  const seen = new Set()
  const owned = new Map()
  const ends = new Map()
  const members = []
  for (let i = 0; i < PARTITIONS; i++) {
    const member = kafka.consumer({ groupId: topic, heartbeatInterval: 200, rebalanceTimeout: 10_000, maxWaitTimeInMs: 100 })
    member.on(member.events.GROUP_JOIN, event => owned.set(i, (event.payload.memberAssignment[topic] || []).length))
    await member.connect()
    await member.subscribe({ topics: [topic], fromBeginning: true })
    await member.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        const codec = message.headers.codec.toString()
        const value = message.value.toString()
        if (!value.startsWith(codec + ' ')) throw new Error(`${value} has the header ${codec}`)
        seen.add(value)
        ends.set(partition, Number(message.offset) + 1)
      },
    })
    members.push(member)
  }
  await until(() => owned.size === PARTITIONS && [...owned.values()].every(count => count === 1))

  const producer = kafka.producer()
  await producer.connect()
  for (const codec of codecs) {
    const compression = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP }[codec]
    const messages = [...Array(PER_CODEC).keys()].map(i => ({
      key: `key-${i}`, value: `${codec} ${i}`, partition: i % PARTITIONS, headers: { codec },
    }))
    await producer.send({ topic, compression, acks: -1, messages })
  }
  await producer.disconnect()
  await until(() => seen.size === PER_CODEC * codecs.length)
  for (const [partition, end] of ends) {
    await members[0].commitOffsets([{ topic, partition, offset: `${end}` }])
  }
  for (const member of members) await member.disconnect()

  const seeker = kafka.consumer({ groupId: `${topic}-seek`, maxWaitTimeInMs: 100 })
  const found = []
  await seeker.connect()
  await seeker.subscribe({ topics: [topic], fromBeginning: true })
  await seeker.run({
    autoCommit: false,
    eachMessage: async ({ partition, message }) => { if (partition === 1) found.push(Number(message.offset)) },
  })
  await until(() => found.length > 0)
  for (const offset of [7, 2]) {
    found.length = 0
    seeker.seek({ topic, partition: 1, offset: `${offset}` })
    await until(() => found.includes(offset))
  }
  await seeker.disconnect()

  const group = `${topic}-txn`
  const transactional = kafka.producer({ transactionalId: group, maxInFlightRequests: 1, idempotent: true })
  await transactional.connect()
  for (const [outcome, offset] of [['committed', 5], ['aborted', 9]]) {
    const transaction = await transactional.transaction()
    await transaction.send({ topic: group, messages: [...Array(5).keys()].map(i => ({ value: `${outcome} ${i}` })) })
    await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic, partitions: [{ partition: 0, offset: `${offset}` }] }] })
    await (outcome === 'committed' ? transaction.commit() : transaction.abort())
  }
  await transactional.disconnect()
}

main().then(() => process.exit(0), error => { console.error(error); process.exit(1) })
