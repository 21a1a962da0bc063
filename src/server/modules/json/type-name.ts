/** The reply of TYPE for a JSON key, and the name of its type in RDB data. */
export const JSON_TYPE = 'ReJSON-RL';
