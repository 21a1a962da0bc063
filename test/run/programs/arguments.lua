return { #KEYS, KEYS, ARGV }
