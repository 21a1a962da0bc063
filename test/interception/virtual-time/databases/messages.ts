/** Messages of the database protocols, with only the fields that tell where a reply ends. */

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export const POSTGRES_STARTUP = Buffer.concat([int32(16), int32(3 << 16), Buffer.from('user\0u\0\0')]);
export const POSTGRES_SSL_REQUEST = Buffer.concat([int32(8), int32(80_877_103)]);

/** One message for each letter of `types`. */
export function postgresMessages(types: string, body = ''): Buffer {
  return Buffer.concat(
    [...types].flatMap((type) => [Buffer.from(type), int32(4 + body.length), Buffer.from(body)]),
  );
}

export function mysqlPackets(sequence: number, ...payloads: readonly (readonly number[] | Buffer)[]): Buffer {
  const packets = payloads.flatMap((payload, index) => {
    const header = Buffer.of(0, 0, 0, sequence + index);
    header.writeUIntLE(payload.length, 0, 3);
    return [header, Buffer.from(payload)];
  });
  return Buffer.concat(packets);
}

export function mongoDbMessage(flags = 0, body = '', opCode = 2013): Buffer {
  const fields = [20 + body.length, 1, 0, opCode, flags].map((field) => int32(field).reverse());
  return Buffer.concat([...fields, Buffer.from(body)]);
}
