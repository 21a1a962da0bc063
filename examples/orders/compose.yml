services:
  redis:
    image: redis:7-alpine
    ports: ["6379:6379"]
